package dev.mqttdq.mqtt.packet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MqttFrameDecoderTest {

    private static final String CONNACK = "20020000";
    private static final int LARGEST = 1_000;

    private final MqttFrameDecoder packets = new MqttFrameDecoder(LARGEST, false, new UnlimitedMemory());
    private final EmbeddedChannel channel = new EmbeddedChannel(packets);

    @Test
    void passesSeveralPacketsTogether() {
        assertThat(read(CONNACK + "d000" + "40020001")).isEqualTo(CONNACK + "d000" + "40020001");
        assertThat(packets.passed()).isEqualTo(3);
    }

    @Test
    void waitsForTheRestOfAPartialPacket() {
        assertThat(read(CONNACK + "d0")).isEqualTo(CONNACK);
        assertThat(read("0040")).isEqualTo("d000");
        assertThat(read("02")).isNull();
        assertThat(read("00")).isNull();
        assertThat(read("01")).isEqualTo("40020001");
        assertThat(packets.passed()).isEqualTo(3);
    }

    @Test
    void readsLengthsOfSeveralBytes() {
        String longer = "308001" + "00".repeat(128);
        assertThat(read(CONNACK)).isEqualTo(CONNACK);

        assertThat(read(longer + "d000")).isEqualTo(longer + "d000");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                // 256 MB in a CONNACK, in a PUBACK, and a byte more than 128 KB
                "20ffffff7f",
                CONNACK + "40ffffff7f",
                CONNACK + "40818008",
                // a length without an end
                CONNACK + "30ffffffff",
                // no CONNACK for a start, whatever its length
                "30ffffff7f",
                "48",
            })
    void buffersNoInvalidInput(String bytes) {
        assertThatThrownBy(() -> read(bytes)).isInstanceOf(DecoderException.class);
    }

    /** 200 MB, of which no more is held than the topic. */
    @ParameterizedTest
    @CsvSource({
        // To the topic "t", retained or not
        "30, AT_MOST_ONCE, false, ''",
        "33, AT_LEAST_ONCE, true, 0007",
        "34, EXACTLY_ONCE, false, 0007"
    })
    void skipsAnOversizedMessageWithoutBufferingIt(String type, Qos qos, boolean retain, String packetId) {
        int remaining = 200_000_000;
        assertThat(read(CONNACK)).isEqualTo(CONNACK);

        assertThat(read(type + "8084af5f")).isNull();
        String kept = "000174" + packetId;
        channel.writeInbound(bytes(kept + "00aabb"));
        InboundPublish message = channel.readInbound();
        assertThat(message)
                .isEqualTo(new InboundPublish(
                        packetId.isEmpty() ? 0 : 7,
                        "t",
                        message.payload(),
                        qos,
                        retain,
                        false,
                        MessageProperties.NONE,
                        List.of(),
                        new InboundPublish.Skipped(InboundPublish.Defect.TOO_LARGE, remaining + 5)));
        assertThat(message.payload()).isEmpty();
        for (int left = remaining - kept.length() / 2 - 3; left > 0; left -= 1_000_000) {
            channel.writeInbound(Unpooled.wrappedBuffer(new byte[Math.min(left, 1_000_000)]));
            assertThat(channel.<Object>readInbound()).isNull();
        }
        assertThat(read("d000")).isEqualTo("d000");
        assertThat(packets.passed()).isEqualTo(3);
    }

    @Test
    void passesAPacketOfTheMaximumSize() {
        String longest = "30e507" + "00".repeat(LARGEST - 3);

        assertThat(read(CONNACK + longest)).isEqualTo(CONNACK + longest);
    }

    @Test
    void refusesALargePacketOnAPublishingConnection() {
        EmbeddedChannel publishing = new EmbeddedChannel(new MqttFrameDecoder(0, false, new UnlimitedMemory()));

        assertThatThrownBy(() -> publishing.writeInbound(bytes(CONNACK + "30818008")))
                .hasMessageContaining("131073");
    }

    private @Nullable String read(String bytes) {
        channel.writeInbound(bytes(bytes));
        ByteBuf passed = channel.readInbound();
        return passed == null ? null : ByteBufUtil.hexDump(passed);
    }

    private static ByteBuf bytes(String hex) {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
    }
}
