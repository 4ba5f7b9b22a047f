package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class AdmissionTest {

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final AtomicInteger backlog = new AtomicInteger(10_000);
    private final Admission admission =
            new Admission(Limits.DEFAULT, new ListenerReports(meters, () -> 0), meters, backlog::get);
    private final List<EmbeddedChannel> channels = new ArrayList<>();
    private final List<Integer> started = new ArrayList<>();

    @Test
    void startsTheNewestOfTheQuietestNetworkOnceTheBacklogIsGone() {
        List.of("127.0.0.2", "127.0.0.1", "127.0.0.1", "127.0.0.1").forEach(this::connect);
        admission.loginEnded(channels.get(2));
        poll(5);
        assertThat(started).isEmpty();

        backlog.set(0);
        poll(1);

        assertThat(started).containsExactly(0, 3, 1);
    }

    @Test
    void aLastingBacklogDoesNotStopAllLogins() {
        connect("127.0.0.1");
        connect("127.0.0.1");

        poll(150);

        assertThat(started).containsExactly(1);
    }

    @Test
    void waitingConnectionsHaveTheirOwnLimit() {
        for (int i = 0; i < 4_001; i++) {
            connect("127.0.0.1");
        }

        assertThat(channels).filteredOn(channel -> !channel.isOpen()).containsExactly(channels.get(0));
    }

    private void connect(String address) {
        EmbeddedChannel channel = new EmbeddedChannel(DefaultChannelId.newInstance()) {
            @Override
            protected SocketAddress remoteAddress0() {
                return new InetSocketAddress(address, 1);
            }
        };
        channel.freezeTime();
        int index = channels.size();
        channels.add(channel);
        assertThat(admission.admit(channel)).isTrue();
        admission.awaitPermit(channel, () -> started.add(index));
    }

    private void poll(int times) {
        for (int i = 0; i < times; i++) {
            channels.get(0).advanceTimeBy(10, TimeUnit.MILLISECONDS);
            channels.get(0).runPendingTasks();
        }
    }
}
