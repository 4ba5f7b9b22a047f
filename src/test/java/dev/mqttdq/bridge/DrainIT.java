package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.lifecycle.DrainReport.Progress;
import dev.mqttdq.lifecycle.DrainReport.State;
import dev.mqttdq.lifecycle.ScaleDown;
import dev.mqttdq.status.Pause;
import dev.mqttdq.testkit.BridgeStats;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** An instance that is taken out of service: nothing is lost, and what remains is said. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
@Tag("ci")
class DrainIT {

    private static final Duration AMPLE = Duration.ofMinutes(5);
    /** Over before anything can be done. */
    private static final Duration SHORT = Duration.ofMillis(1);

    private static final String[] TOPICS =
            IntStream.range(0, 10).mapToObj(topic -> "drain/" + topic).toArray(String[]::new);
    private static final String CONFIG = """
            local { server = "%s", clientid_prefix = "%s-" }
            remotes { far { server = "%s" } }
            bridges { b { remote = far, filter_topic = "drain/#", remote_topic = "${topic}", max_inflight = 4%s } }
            """;

    @TempDir
    static Path directory;

    @Test
    void handsItsShareOverAndEndsItsSession() throws IOException {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Publisher publisher = Publisher.to(local);
                Subscriber subscriber = Subscriber.to(remote, "drain/#");
                InProcessService leaving = member("leaving", local, remote.address());
                InProcessService staying = member("staying", local, remote.address())) {
            leaving.status().awaitOk("b");
            staying.status().awaitOk("b");
            publisher.publishEach(100, 1, TOPICS);

            leaving.bean(ScaleDown.class).drain(AMPLE);
            publisher.publishEach(100, 2, TOPICS);
            awaitState(leaving, State.DRAINED);
            long taken = leaving.status().bridge("b").enqueue();
            publisher.publishEach(100, 1, TOPICS);

            subscriber.awaitDistinct(3000);
            assertThat(publisher.awaitAcknowledged()).isZero();
            assertThat(subscriber.log().missing(publisher.acknowledged(), UnaryOperator.identity()))
                    .isEmpty();
            assertThat(subscriber.log().duplicates()).isZero();
            assertThat(taken).isBetween(1L, 2000L);
            assertThat(leaving.status().awaitClosed("b").enqueue()).isEqualTo(taken);
            assertThat(leaving.status().bridge("b").reason()).startsWith("Draining for scale-down");
        }
    }

    @Test
    void storesTheMessagesQueuedAtTheBrokerFirst() throws IOException {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Publisher publisher = Publisher.to(local);
                Subscriber subscriber = Subscriber.to(remote, "drain/#")) {
            try (InProcessService service = member("offline", local, remote.address())) {
                service.status().awaitOk("b");
            }
            publisher.publishEach(150, 1, TOPICS);
            publisher.publishEach(150, 2, TOPICS);
            assertThat(publisher.awaitAcknowledged()).isZero();

            try (InProcessService service = member("offline", local, remote.address())) {
                service.bean(ScaleDown.class).drain(AMPLE);
                awaitState(service, State.DRAINED);

                subscriber.awaitDistinct(3000);
                assertThat(subscriber.log().missing(publisher.acknowledged(), UnaryOperator.identity()))
                        .isEmpty();
            }
        }
    }

    @Test
    void reportsAndKeepsTheRemainingBacklog(CapturedOutput output) throws IOException {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                TcpProxy toRemote = TcpProxy.to(remote);
                Publisher publisher = Publisher.to(local);
                Subscriber subscriber = Subscriber.to(remote, "drain/#")) {
            try (InProcessService service = member("stuck", local, toRemote.address())) {
                service.status().awaitOk("b");
                toRemote.refuse();
                service.status().await("b", stats -> stats.status().equals("disconnected"));
                publisher.publishEach(20, 1, TOPICS);
                service.status().await("b", stats -> stats.enqueue() == 200);

                service.bean(ScaleDown.class).drain(SHORT);
                awaitState(service, State.EXPIRED);

                Progress remains = awaitReason(service, "remote not connected");
                assertThat(remains.remaining()).isEqualTo(200);
                assertThat(remains.drained()).isFalse();
                await("warning")
                        .until(() -> output.getOut()
                                .contains("b: not drained in time: 200 messages remain in " + remains.directory()));
            }

            toRemote.accept();
            try (InProcessService service = member("stuck", local, toRemote.address())) {
                subscriber.awaitDistinct(200);
                assertThat(service.status().awaitClosed("b").publish()).isEqualTo(200);
                assertThat(subscriber.log().duplicates()).isZero();
            }
        }
    }

    /** With one service, whose bridge is new for each test. */
    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class Alone {

        private final Mosquitto local = Mosquitto.started();
        private final Mosquitto remote = Mosquitto.started();
        private InProcessService service;

        @BeforeAll
        void start() throws IOException {
            service = member("alone", local, remote.address());
        }

        @BeforeEach
        void haveABridge() {
            service.reconfigure(config("alone", local, remote.address(), ""));
            service.status().awaitOk("b");
        }

        @AfterEach
        void haveNone() {
            BridgeOperations bridges = service.bean(BridgeOperations.class);
            bridges.resume("b");
            service.reconfigure("local.server = \"" + local.address() + "\"");
            bridges.purgeOrphans("b");
        }

        @AfterAll
        void stop() {
            service.close();
            remote.close();
            local.close();
        }

        @Test
        @Tag("slow")
        @Tag("ci")
        void leavesNoSubscriptionAtTheLocalBroker() {
            try (Publisher publisher = Publisher.to(local);
                    Subscriber subscriber = Subscriber.to(remote, "drain/#")) {
                publisher.publish("drain/before", 1);
                subscriber.awaitDistinct(1);
                service.bean(ScaleDown.class).drain(AMPLE);
                awaitState(service, State.DRAINED);
                publisher.publish("drain/nobody", 1);
                assertThat(publisher.awaitAcknowledged()).isZero();

                service.bean(BridgeOperations.class).resume("b");
                service.status().awaitOk("b");
                assertThat(service.bean(ScaleDown.class).report().state()).isEqualTo(State.SERVING);
                publisher.publish("drain/resumed", 1);
                subscriber.awaitDistinct(2);
                assertThat(subscriber.log().arrivals("drain/nobody")).isEmpty();
            }
        }

        @Test
        @Tag("slow")
        @Tag("ci")
        void aPausedBridgeDoesNotDrainUntilItIsResumed() {
            try (Publisher publisher = Publisher.to(local);
                    Subscriber subscriber = Subscriber.to(remote, "drain/#")) {
                service.bean(BridgeOperations.class).pause("b", Pause.UNATTRIBUTED);
                publisher.publishEach(5, 1, TOPICS);
                service.status().await("b", stats -> stats.enqueue() == 50);

                service.bean(ScaleDown.class).drain(SHORT);
                awaitState(service, State.EXPIRED);
                assertThat(awaitReason(service, "paused by an operator").remaining())
                        .isEqualTo(50);

                service.bean(BridgeOperations.class).resume("b");
                subscriber.awaitDistinct(50);
            }
        }

        @Test
        @Tag("slow")
        @Tag("ci")
        void staysDrainedWhenItIsRebuilt() {
            try (Publisher publisher = Publisher.to(local)) {
                service.bean(ScaleDown.class).drain(AMPLE);
                awaitState(service, State.DRAINED);

                service.reconfigure(config("alone", local, remote.address(), ", keepalive_s = 61"));
                awaitState(service, State.DRAINED);

                publisher.publish("drain/late", 1);
                assertThat(publisher.awaitAcknowledged()).isZero();
                BridgeStats rebuilt =
                        service.status().await("b", stats -> stats.status().equals("partial"));
                assertThat(rebuilt.enqueue()).isZero();
            }
        }

        @Test
        @Tag("slow")
        @Tag("ci")
        void reportsAnUnreachableLocalBroker() {
            local.stop();
            service.status().await("b", stats -> stats.status().equals("partial"));

            service.bean(ScaleDown.class).drain(SHORT);
            awaitState(service, State.EXPIRED);
            assertThat(awaitReason(service, "local broker not connected").sessionEnded())
                    .isFalse();

            local.start();
            awaitState(service, State.DRAINED);
        }
    }

    private static void awaitState(InProcessService service, State state) {
        await(state.name())
                .atMost(Duration.ofMinutes(1))
                .until(() -> service.bean(ScaleDown.class).report().state() == state);
    }

    /** Waits until this is why something remains of the only bridge. */
    private static Progress awaitReason(InProcessService service, String reason) {
        return await(reason)
                .until(
                        () -> service.bean(ScaleDown.class).report().bridges().get(0),
                        bridge -> String.valueOf(bridge.reason()).contains(reason));
    }

    private static InProcessService member(String name, Mosquitto local, String remote) throws IOException {
        return InProcessService.start(
                Files.createDirectories(directory.resolve(name)),
                config(name, local, remote, ""),
                "--mqtt-dq.node-name=" + name,
                "--mqtt-dq.cluster.enabled=true");
    }

    private static String config(String name, Mosquitto local, String remote, String more) {
        return CONFIG.formatted(local.address(), name, remote, more);
    }
}
