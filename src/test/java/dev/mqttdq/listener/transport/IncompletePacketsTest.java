package dev.mqttdq.listener.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class IncompletePacketsTest {

    private static final byte[] CONNECT = HexFormat.of().parseHex("100d00044d5154540402003c000178");
    private static final int PART = 10;

    private final List<Channel> evicted = new ArrayList<>();
    private final IncompletePackets incomplete = new IncompletePackets(2 * PART, evicted::add);

    @Test
    void closesTheOldestBeyondTheBound() {
        List<EmbeddedChannel> all = List.of(begin(), begin(), begin());

        assertThat(all).extracting(Channel::isOpen).containsExactly(false, true, true);
        assertThat(evicted).containsExactly(all.get(0));
    }

    @Test
    void completedAndClosedOnesDoNotCount() {
        begin();
        begin().writeInbound(Unpooled.copiedBuffer(CONNECT, PART, CONNECT.length - PART));
        begin().finishAndReleaseAll();
        begin();

        assertThat(evicted).isEmpty();
    }

    @Test
    void aPausedConnectionIsNeverClosed() {
        EmbeddedChannel paused = begin();
        paused.pipeline().get(PacketFramer.class).hold();
        paused.writeInbound(Unpooled.copiedBuffer(CONNECT, PART, 1));
        begin();
        begin();

        assertThat(evicted).isEmpty();
    }

    private EmbeddedChannel begin() {
        EmbeddedChannel channel = new EmbeddedChannel(new PacketFramer(1_000, incomplete));
        channel.writeInbound(Unpooled.copiedBuffer(CONNECT, 0, PART));
        return channel;
    }
}
