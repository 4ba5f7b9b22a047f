package dev.mqttdq.ingress;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.SUBSCRIBE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.testkit.LocalSide;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A broker refuses one of several filters. Each repeated SUBSCRIBE of the others would replay their retained commands.
 */
class RefusedFiltersIT {

    private static final String DENIED = "denied/#";
    private static final Reaction REFUSE = Reaction.reason(0x80);

    private final ScriptedPeer broker = ScriptedPeer.started();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        broker.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    @Tag("slow")
    void onlyTheRefusedFilterIsRequestedAgain(ProtocolVersion version) {
        onDenied(REFUSE);
        try (LocalSide side = start(version)) {
            side.awaitProblem("refuses " + DENIED);

            broker.on(SUBSCRIBE, Reaction.ANSWER);
            side.awaitSubscribed();

            assertThat(requested()).filteredOn(filter -> !filter.equals(DENIED)).containsExactly("a/#", "z/#");
        }
    }

    @Test
    void aResumedSessionRequestsTheRefusedFilterAndNoOther() {
        onDenied(REFUSE);
        try (LocalSide side = start(ProtocolVersion.V4)) {
            side.awaitProblem("refuses " + DENIED);
            // The refusal shows before the last SUBACK, and the grants are stored after it.
            await().untilAsserted(() ->
                    assertThat(directory.resolve("sessions")).content().containsPattern("[12] z/"));
        }
        int before = requested().size();
        broker.sessionPresent(true).on(SUBSCRIBE, Reaction.ANSWER);

        try (LocalSide side = start(ProtocolVersion.V4)) {
            side.awaitSubscribed();

            assertThat(requested().stream().skip(before)).containsExactly(DENIED);
        }
    }

    @Test
    void resubscribesANewSessionThatWasResetBeforeItsSuback() {
        try (LocalSide side = start(ProtocolVersion.V4)) {
            side.awaitSubscribed();
            broker.on(SUBSCRIBE, Reaction.SILENCE).cut();
            broker.awaitReceived(SUBSCRIBE, 6);

            broker.sessionPresent(true).on(SUBSCRIBE, Reaction.ANSWER).cut();
            broker.awaitReceived(CONNECT, 3);
            side.awaitSubscribed();

            assertThat(requested().stream().skip(6)).containsExactlyInAnyOrder("a/#", DENIED, "z/#");
        }
    }

    @Test
    @Tag("slow")
    void aFilterOnWhichTheBrokerClosesTheConnectionIsNamedAndTheOthersWork() {
        onDenied(Reaction.HANG_UP);
        broker.sessionPresent(true);
        try (LocalSide side = start(ProtocolVersion.V4)) {
            side.awaitProblem("refuses " + DENIED + ": it closes the connection");

            assertThat(side.state().warnings())
                    .noneMatch(warning -> warning.message().contains("client ID"));
            assertThat(requested()).containsOnlyOnce("a/#").contains("z/#");
            await().until(() -> side.state().connected());
        }
    }

    private void onDenied(Reaction reaction) {
        broker.on(
                SUBSCRIBE,
                exchange -> (filter(exchange.packet()).equals(DENIED) ? reaction : Reaction.ANSWER).react(exchange));
    }

    private LocalSide start(ProtocolVersion version) {
        return LocalSide.at(broker.port())
                .version(version)
                .filter("a/#", DENIED, "z/#")
                .setting("retainHandling", 0)
                .sessions(new SessionStore(new DiskCatalog(directory), "sessions"))
                .start(new MemoryQueue());
    }

    private List<String> requested() {
        return broker.received(SUBSCRIBE).stream().map(RefusedFiltersIT::filter).toList();
    }

    private static String filter(Packet packet) {
        return packet.subscribe().payload().topicSubscriptions().get(0).topicFilter();
    }
}
