package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TcpProxy.Direction;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whatever can happen to links, brokers and the service, at random, while messages of QoS 1 and 2 go to a remote of
 * MQTT 3.1.1 and one of MQTT 5: none that the local broker acknowledged is missing, first arrivals are in order, and
 * the counters close.
 *
 * <p>For a long run, use {@code -Dtorture.duration=PT10M -Dtorture.kills=5}; {@code -Dtorture.seed} selects other
 * faults.
 */
@Tag("system")
class TortureIT {

    private static final Logger log = LoggerFactory.getLogger(TortureIT.class);
    private static final Duration DURATION = Duration.parse(System.getProperty("torture.duration", "PT10S"));
    private static final int KILLS = Integer.getInteger("torture.kills", 1);
    private static final long SEED = Long.getLong("torture.seed", 1);
    private static final int LONGEST_FAULT_MILLIS = 4_000;
    private static final int LINK_FAULTS = 7;
    private static final int ALL_FAULTS = 9;
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final List<String> BRIDGES = List.of("old", "new", "tuned");
    private static final String[] ONCE = topics(0);
    private static final String[] TWICE = topics(5);

    private final Random random = new Random(SEED);
    private final MessageLog arrived = new MessageLog();
    private final Mosquitto local = Mosquitto.builder().persistence().build();
    private final Mosquitto remote = Mosquitto.started();
    private Subscriber subscriber = Subscriber.continuing(arrived, remote, "fwd/#", "marker");

    private static String[] topics(int from) {
        return BRIDGES.stream()
                .flatMap(bridge -> IntStream.range(from, from + 5).mapToObj(topic -> bridge + "/" + topic))
                .toArray(String[]::new);
    }

    @Test
    void losesNothing(@TempDir Path directory) {
        log.info("torture.seed={}", SEED);
        local.start();
        try (TcpProxy toLocal = TcpProxy.to(local);
                TcpProxy toRemote = TcpProxy.to(remote);
                Publisher publisher = Publisher.to(local)) {
            ServiceProcess.Builder builder = ServiceProcess.builder("torture", directory)
                    .config("""
                            local { server = "%s", keepalive_s = 4 }
                            remotes { far { server = "%s" } }
                            remotes.capped { server = "127.0.0.1:%d", fallback_servers = ["%2$s"]
                                             max_bytes_per_second = 1MB, max_reconnect_delay_s = 2 }
                            bridges {
                              tuned { remote = capped, proto_ver = v5, filter_topic = "tuned/#", remote_topic = "fwd/${topic}"
                                      keepalive_s = 4, ack_timeout_s = 4, max_inflight = auto, remote_session = persistent }
                              old { remote = far, proto_ver = v4, filter_topic = "old/#", remote_topic = "fwd/${topic}"
                                    keepalive_s = 4, ack_timeout_s = 4 }
                              new { remote = far, priority = 5, proto_ver = v5, filter_topic = "new/#", remote_topic = "fwd/${topic}"
                                    keepalive_s = 4, ack_timeout_s = 4 }
                            }
                            """.formatted(toLocal.address(), toRemote.address(), Ports.free()));
            for (int kill = 0; kill < KILLS; kill++) {
                try (ServiceProcess service = builder.start().awaitReady()) {
                    if (kill == 0) {
                        BRIDGES.forEach(service.status()::awaitOk);
                    }
                    torment(DURATION.dividedBy(KILLS + 1), publisher, toLocal, toRemote, ALL_FAULTS);
                    service.kill();
                }
            }
            try (ServiceProcess service = builder.start().awaitReady()) {
                torment(DURATION.dividedBy(KILLS + 1), publisher, toLocal, toRemote, ALL_FAULTS);
                assertThat(publisher.awaitAcknowledged()).isZero();

                await("all that was acknowledged")
                        .atMost(PATIENCE)
                        .untilAsserted(
                                () -> assertThat(arrived.missing(publisher.acknowledged(), topic -> "fwd/" + topic))
                                        .isEmpty());
                assertThat(arrived.outOfOrder()).isEmpty();
                for (String bridge : BRIDGES) {
                    assertThat(service.status().awaitClosed(bridge).drop()).isZero();
                }
                log.info("{} messages, {} repeated", arrived.distinct(), arrived.duplicates());
            }
        }
    }

    @Test
    void persistentSessionsDeliverQos2OnceThroughLinkFaults(@TempDir Path directory) {
        local.start();
        try (TcpProxy toLocal = TcpProxy.to(local);
                TcpProxy toRemote = TcpProxy.to(remote);
                Publisher publisher = Publisher.to(local);
                ServiceProcess service = ServiceProcess.builder("torture-qos2", directory)
                        .config("""
                            local { server = "%s", keepalive_s = 4 }
                            remotes.far { server = "%s", max_reconnect_delay_s = 1 }
                            bridges.all { remote = far, proto_ver = v5, filter_topic = "#", remote_topic = "fwd/${topic}"
                                          keepalive_s = 4, ack_timeout_s = 4, max_inflight = auto, remote_session = persistent }
                            """.formatted(toLocal.address(), toRemote.address()))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("all");

            torment(DURATION, publisher, toLocal, toRemote, LINK_FAULTS);

            assertThat(publisher.awaitAcknowledged()).isZero();
            subscriber.awaitDistinct(publisher.acknowledgedCount());
            service.status().awaitClosed("all");
            assertThat(TWICE)
                    .allSatisfy(topic -> assertThat(arrived.arrivals("fwd/" + topic))
                            .extracting(Arrival::seq)
                            .isSorted()
                            .doesNotHaveDuplicates());
        }
    }

    @AfterEach
    void stopBrokers() {
        subscriber.close();
        remote.close();
        local.close();
    }

    private void torment(Duration duration, Publisher publisher, TcpProxy toLocal, TcpProxy toRemote, int faults) {
        Instant end = Instant.now().plus(duration);
        while (Instant.now().isBefore(end)) {
            TcpProxy link = random.nextBoolean() ? toLocal : toRemote;
            Mosquitto broker = link == toLocal ? local : remote;
            Direction direction = random.nextBoolean() ? Direction.TO_CLIENT : Direction.TO_BROKER;
            int fault = random.nextInt(faults);
            log.info("fault {} at the {} side", fault, link == toLocal ? "local" : "remote");
            switch (fault) {
                case 0 -> link.cut();
                case 1 -> link.hangUp();
                case 2 -> link.cutAfter(direction, random.nextInt(20_000));
                case 3 -> during(link::refuse, link::accept, publisher);
                case 4 -> during(link::blackHole, link::heal, publisher);
                case 5 -> during(() -> link.pause(direction), link::resume, publisher);
                case 6 ->
                    during(
                            () -> link.delay(Duration.ofMillis(random.nextInt(300))),
                            () -> link.delay(Duration.ZERO),
                            publisher);
                case 7 -> during(broker::freeze, broker::thaw, publisher);
                default -> restart(broker, publisher, toRemote);
            }
            publish(publisher);
        }
    }

    /** Messages go on being published meanwhile; a frozen local broker takes them when it is thawed. */
    private void during(Runnable begin, Runnable end, Publisher publisher) {
        begin.run();
        CompletableFuture<Void> over = CompletableFuture.runAsync(
                end, CompletableFuture.delayedExecutor(random.nextInt(LONGEST_FAULT_MILLIS), TimeUnit.MILLISECONDS));
        publish(publisher);
        over.join();
    }

    private static void publish(Publisher publisher) {
        publisher.publishEach(10, 1, ONCE);
        publisher.publishEach(10, 2, TWICE);
    }

    /**
     * Where the test itself would miss messages, they are let through before: the service is in question, not the
     * brokers.
     */
    private void restart(Mosquitto broker, Publisher publisher, TcpProxy toRemote) {
        if (broker == local) {
            assertThat(publisher.awaitAcknowledged()).isZero();
            local.stop();
            local.start();
            publisher.reconnect();
            return;
        }
        toRemote.refuse();
        int markers = arrived.arrivals("marker").size();
        Publisher.publishAll(remote, 1, 1, "marker");
        await("all that the remote has")
                .atMost(PATIENCE)
                .until(() -> arrived.arrivals("marker").size() > markers);
        subscriber.close();
        remote.stop();
        remote.start();
        subscriber = Subscriber.continuing(arrived, remote, "fwd/#", "marker");
        toRemote.accept();
    }
}
