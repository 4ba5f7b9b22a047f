package dev.mqttdq.egress;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.value.Profile;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.ScriptedPeer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Peers that hang up at what a service hangs up at, as its documentation has it; with its profile that never happens.
 */
class CloudsIT {

    private static final int KILOBYTE = 1024;
    private static final String NINE_LEVELS = "a/".repeat(8) + "a";
    private static final String FIFTEEN_LEVELS = "a/".repeat(14) + "a";
    private static final String SIXTEEN_LEVELS = FIFTEEN_LEVELS + "/a";

    @TempDir
    Path directory;

    @SuppressWarnings("ImmutableEnumChecker") // The conditions hold nothing.
    enum Service {
        AWS(
                Profile.AWS_IOT_CORE,
                packet -> packet.qos() == 2 || isLonger(packet, 128) || isDeeper(packet, 7),
                NINE_LEVELS,
                FIFTEEN_LEVELS,
                SIXTEEN_LEVELS,
                "large"),
        EVENT_GRID(
                Profile.AZURE_EVENT_GRID,
                packet -> packet.qos() == 2
                        || (packet.retain() && isLonger(packet, 64))
                        || isLonger(packet, 1024)
                        || isDeeper(packet, 14),
                SIXTEEN_LEVELS,
                "large"),
        IOT_HUB(
                Profile.AZURE_IOT_HUB,
                packet -> packet.qos() == 2
                        || isLonger(packet, 256)
                        || !packet.topic().startsWith("devices/d0/messages/events/"),
                "large"),
        HIVEMQ(Profile.HIVEMQ_CLOUD, packet -> false),
        EMQX_DEDICATED(Profile.EMQX_CLOUD, packet -> isLonger(packet, 10 * 1024));

        private final Profile profile;
        private final Predicate<Packet> hangsUp;
        private final List<String> setAside;

        Service(Profile profile, Predicate<Packet> hangsUp, String... setAside) {
            this.profile = profile;
            this.hangsUp = hangsUp;
            this.setAside = List.of(setAside);
        }

        private static boolean isLonger(Packet packet, int kilobytes) {
            return packet.payload().length > kilobytes * KILOBYTE;
        }

        private static boolean isDeeper(Packet packet, int slashes) {
            return packet.topic().chars().filter(one -> one == '/').count() > slashes;
        }
    }

    @ParameterizedTest
    @EnumSource
    void aProfilePreventsEveryDisconnectByTheProvider(Service service) {
        try (ScriptedPeer peer = ScriptedPeer.started()) {
            peer.on(
                    PUBLISH,
                    exchange -> (service.hangsUp.test(exchange.packet()) ? Reaction.HANG_UP : Reaction.ANSWER)
                            .react(exchange));
            BridgeSettingsBuilder settings = BridgeSettingsBuilder.to(peer.port())
                    .profile(service.profile)
                    .remoteTopic(service == Service.IOT_HUB ? "devices/d0/messages/events/${topic}" : "${topic}");
            try (RemoteSide bridge = RemoteSide.started(settings.build(directory))) {
                bridge.append(message("twice", 1, Qos.EXACTLY_ONCE, false));
                bridge.append(message("kept", 1, Qos.AT_LEAST_ONCE, true));
                bridge.append(message(NINE_LEVELS, 1, Qos.AT_LEAST_ONCE, false));
                bridge.append(message(FIFTEEN_LEVELS, 1, Qos.AT_LEAST_ONCE, false));
                bridge.append(message(SIXTEEN_LEVELS, 1, Qos.AT_LEAST_ONCE, false));
                bridge.append(message("large", 1025 * KILOBYTE, Qos.AT_LEAST_ONCE, false));
                bridge.append(message("kept/large", 65 * KILOBYTE, Qos.AT_LEAST_ONCE, true));
                bridge.appendEach("ordinary", 0, 19, Qos.AT_LEAST_ONCE);
                bridge.awaitDrained();

                assertThat(peer.connections()).isOne();
                assertThat(bridge.counters().publish()).isEqualTo(26 - service.setAside.size());
                assertThat(bridge.deadLetters().messages())
                        .extracting(ApplicationMessage::topic)
                        .containsExactlyElementsOf(service.setAside);
            }
        }
    }

    private static ApplicationMessage message(String topic, int bytes, Qos qos, boolean retain) {
        return new ApplicationMessage(
                topic, new byte[bytes], qos, retain, InstantSource.system().millis(), MessageProperties.NONE);
    }
}
