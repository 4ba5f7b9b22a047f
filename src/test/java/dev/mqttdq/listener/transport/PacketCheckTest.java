package dev.mqttdq.listener.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttMessage;
import java.util.HexFormat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Packets are written as they are on the wire. */
class PacketCheckTest {

    private static final String NAME = "0004 4d515454 ";
    private static final String CONNECT = "10 0d " + NAME + "05 02 003c 00 0000";

    private final EmbeddedChannel channel =
            new EmbeddedChannel(new PacketFramer(1000, new IncompletePackets(1 << 20, evicted -> {})));

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private void send(String hex) {
        channel.writeInbound(Unpooled.wrappedBuffer(HexFormat.of().parseHex(hex.replace(" ", ""))));
    }

    private int refusal() {
        MqttMessage refused = channel.readInbound();
        assertThat(refused.decoderResult().cause()).isInstanceOf(PacketCheck.Refused.class);
        return Byte.toUnsignedInt(
                ((PacketCheck.Refused) refused.decoderResult().cause()).reason().byteValue());
    }

    @ParameterizedTest
    @CsvSource({
        "reserved flag of CONNECT,              10 0d %s 05 03 003c 00 0000, 81",
        "QoS of no will,                        10 0d %s 05 0a 003c 00 0000, 81",
        "retain of no will,                     10 0d %s 05 22 003c 00 0000, 81",
        "session expiry twice,                  10 17 %s 05 02 003c 0a 1100000001 1100000002 0000, 82",
        "Receive Maximum 0,                     10 10 %s 05 02 003c 03 210000 0000, 82",
        "a property of CONNACK,                 10 0f %s 05 02 003c 02 2400 0000, 81",
        "password without user in MQTT 3.1.1,   10 0f %s 04 42 003c 0000 0001 78, 81",
        "more than it says,                     10 0e %s 05 02 003c 00 0000 00, 81",
    })
    void rejectsAMalformedConnect(String what, String packet, String code) {
        send(packet.replace("%s", NAME));

        assertThat(refusal()).as(what).isEqualTo(Integer.parseInt(code, 16));
    }

    @ParameterizedTest
    @CsvSource({
        "flags of SUBSCRIBE,          80 07 0001 00 0001 61 01, 81",
        "reserved option,             82 07 0001 00 0001 61 41, 81",
        "subscribing with QoS 3,      82 07 0001 00 0001 61 03, 81",
        "retain handling 3,           82 07 0001 00 0001 61 31, 82",
        "No Local of a share,         82 0f 0001 00 0009 2473686172652f612f 05, 82",
        "packet identifier 0,         82 07 0000 00 0001 61 01, 81",
        "subscription identifier 0,   82 09 0001 02 0b00 0001 61 01, 82",
        "two of them,                 82 0b 0001 04 0b01 0b02 0001 61 01, 82",
        "content type of SUBSCRIBE,   82 0b 0001 04 03000178 0001 61 01, 81",
        "empty filter,                82 06 0001 00 0000 01, 8f",
        "empty filter to unsubscribe, a2 05 0001 00 0000, 8f",
        "DUP with QoS 0,              38 04 0001 61 00, 81",
        "publishing with QoS 3,       36 06 0001 61 0001 00, 81",
        "wildcard in a topic,         30 04 0001 23 00, 81",
        "alias,                       30 07 0001 61 03 230001, 94",
        "NUL in a topic,              30 04 0001 00 00, 81",
        "broken UTF-8,                30 04 0001 ff 00, 81",
        "PINGREQ with a content,      c0 01 00, 81",
        "a length beyond the packet,  30 03 00ff 61, 81",
    })
    void rejectsMalformedPacketsAfterConnect(String what, String packet, String code) {
        send(CONNECT);
        ((ByteBuf) channel.readInbound()).release();
        send(packet);

        assertThat(refusal()).as(what).isEqualTo(Integer.parseInt(code, 16));
        send("c0 00");
        assertThat((Object) channel.readInbound()).isNull();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "82 07 0001 00 0001 61 2d",
                "82 09 0001 02 0b01 0001 61 01",
                "a2 06 0001 00 0001 61",
                "32 0e 0001 61 0001 07 26 0001 6b 0001 76 78",
                "40 02 0001",
                "40 03 0001 99",
                "40 04 0001 10 00",
                "c0 00",
                "e0 00",
                "e0 07 00 05 1100000001",
            })
    void acceptsValidPacketsInAnyFragmentation(String packet) {
        String bytes = packet.replace(" ", "");
        send(CONNECT);
        ((ByteBuf) channel.readInbound()).release();
        for (int i = 0; i < bytes.length(); i += 2) {
            assertThat((Object) channel.readInbound()).isNull();
            send(bytes.substring(i, i + 2));
        }

        ByteBuf passed = channel.readInbound();
        assertThat(HexFormat.of().formatHex(ByteBufUtil.getBytes(passed))).isEqualTo(bytes);
        passed.release();
    }
}
