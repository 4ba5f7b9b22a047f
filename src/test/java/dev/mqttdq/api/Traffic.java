package dev.mqttdq.api;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bridge;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bufferRow;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.connectorRow;

import dev.mqttdq.bridge.BridgeSnapshotBuilder;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.bridge.status.BufferSnapshot;
import dev.mqttdq.egress.ConnectorSnapshot.Status;
import dev.mqttdq.store.DropReason;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Bridges whose counters move from one look to the next, in the states that the page is looked at in. */
@SuppressWarnings("ImmutableEnumChecker") // The functions hold nothing.
enum Traffic {
    EMPTY(step -> List.of()),
    HEALTHY(step -> List.of(
            flowing("to-cloud", step, 1_400).build(),
            flowing("plant-north", step, 320).build(),
            flowing("plant-south", step, 85).build(),
            flowing("metering", step, 9).build(),
            flowing("alarms", step, 0.4).build(),
            bridge("lab-archive").disabled().build())),
    OUTAGE(step -> List.of(
            flowing("to-cloud", step, 1_400).build(),
            collecting("plant-north", step, 320, "connection refused: mqtt.north.example:8883"),
            collecting("plant-south", step, 85, "CONNACK 135, not authorized"),
            half("metering", step),
            unheard("alarms", step),
            bridge("lab-archive").disabled().build())),
    ERROR(step -> List.of(
            flowing("to-cloud", step, 1_400).build(),
            broken("archive", step),
            flowing("plant-north", step, 320)
                    .local(Local.REFUSED, "SUBACK 135, not authorized for plant/north/#")
                    .build(),
            collecting("plant-south", step, 85, "certificate of mqtt.south.example has expired"),
            flowing("metering", step, 9).paused().build())),
    LOSING(step -> List.of(
            flowing("to-cloud", step, 1_400, 3)
                    .dropped(Map.of(DropReason.PACKET_TOO_LARGE, 3L))
                    .deadLetters(3, "alarms/7/picture: packet_too_large: 812,000 bytes, and the remote takes 131,072")
                    .losing(DropReason.PACKET_TOO_LARGE, 0.3)
                    .build(),
            flowing("plant-north", step, 320, 14_002 + 93 * step)
                    .dropped(Map.of(DropReason.OVERFLOW, 14_002L))
                    .losing(DropReason.OVERFLOW, 2_800)
                    .build(),
            bridge("plant-south").local(Local.OPENING, null).build())),
    FINDINGS(step -> List.of(
            severalProblems("to-cloud"),
            flowing("plant-south", step, 320, 500)
                    .dropped(Map.of(DropReason.INVALID_TOPIC, 500L))
                    .deadLetters(59, "stray: invalid_topic")
                    .evictedDeadLetters(441)
                    .build())),
    REFUSED(step -> List.of(
            collecting("plant-south", step, 85, "connection refused with 135 (not authorized)"),
            refusing("to-cloud", step),
            flowing("plant-north", step, 320).build(),
            flowing("metering", step, 9).build())),
    FILLING(step -> List.of(
            filling("to-cloud", step),
            flowing("plant-north", step, 320).build(),
            flowing("metering", step, 9).build())),
    DRAINING(step -> List.of(
            draining("to-cloud", step),
            flowing("plant-north", step, 320, 3)
                    .deadLetters(3, "alarms/7/picture: packet_too_large")
                    .build())),
    MANY(step -> IntStream.range(0, 200)
            .mapToObj(index -> index % 23 == 7
                    ? collecting("site-%03d".formatted(index), step, 12, "connection timed out")
                    : flowing("site-%03d".formatted(index), step, 2.0 + index % 17)
                            .remote(List.of("cloud", "archive", "partner").get(index % 3))
                            .build())
            .toList());

    private static final long GB = 1L << 30;
    /** When the browser believes to be. */
    private static final Instant NOW = Instant.parse("2026-01-15T10:00:00Z");

    private static final double SECONDS_PER_STEP = 2;

    private final LongFunction<List<BridgeSnapshot>> bridges;

    Traffic(LongFunction<List<BridgeSnapshot>> bridges) {
        this.bridges = bridges;
    }

    /** At one of many looks, two seconds apart. */
    List<BridgeSnapshot> at(long step) {
        return bridges.apply(step);
    }

    private static BridgeSnapshotBuilder flowing(String name, long step, double rate) {
        return flowing(name, step, rate, 0);
    }

    private static BridgeSnapshotBuilder flowing(String name, long step, double rate, long dropped) {
        long enqueue = dropped + passed(name, step, rate);
        long waiting = Math.round(rate * (0.05 + 0.04 * wave(name, step * 3)));
        BridgeSnapshotBuilder snapshot = bridge(name)
                .outlook(NOW.minusSeconds(1_300), null, null, 40 * GB)
                .counters(enqueue, enqueue - waiting, enqueue - waiting - dropped, dropped)
                .sinceAcknowledgedMillis(20);
        for (int index = 0; index < 4; index++) {
            snapshot.buffer(partition(index, waiting / 8, null));
            snapshot.connector(connectorRow(index, Status.CONNECTED, 0, waiting / 8, 0, null));
        }
        return snapshot;
    }

    private static BridgeSnapshot collecting(String name, long step, double rate, String problem) {
        long waiting = passed(name, 3_600 + step, rate);
        long enqueue = passed(name, 7_200, rate) + waiting;
        BridgeSnapshotBuilder snapshot = bridge(name)
                .outlook(NOW.minusSeconds(7_200), rate > 50 ? NOW.plusSeconds(11_000) : null, null, 40 * GB)
                .counters(enqueue, enqueue - waiting, enqueue - waiting, 0)
                .retried(Map.of("connect_failed", 41L, "connection_lost", 32L))
                .sinceAcknowledgedMillis(step * 2_000);
        for (int index = 0; index < 4; index++) {
            snapshot.buffer(
                    bufferRow(index, true, false, waiting / 4, waiting / 4 * 1_100, GB, (3_600 + step) * 2_000, null));
            snapshot.connector(connectorRow(index, Status.DISCONNECTED, 0, 0, 3, problem));
        }
        return snapshot.build();
    }

    /** All but one topic, which the login may not publish to. */
    private static BridgeSnapshot refusing(String name, long step) {
        String problem = "a message for alarms/7/picture was refused with 135 (not authorized)";
        long enqueue = passed(name, step + 40, 1_400);
        return bridge(name)
                .outlook(NOW.minusSeconds(900), null, null, 40 * GB)
                .counters(enqueue, enqueue - 212, enqueue - 212, 0)
                .retried(Map.of("reason_code", 31L))
                .buffer(partition(0, 0, null))
                .buffer(bufferRow(1, true, false, 212, 480_000, GB, 900_000, null))
                .connected(0, 3)
                .connector(connectorRow(1, Status.CONNECTED, 0, 1, 0, problem))
                .build();
    }

    /** A loss, then an outage, and then a disconnected source. */
    private static BridgeSnapshot severalProblems(String name) {
        return bridge(name)
                .outlook(NOW.minusSeconds(240), null, null, 40 * GB)
                .counters(3_002, 402, 400, 2)
                .dropped(Map.of(DropReason.TOO_LARGE, 2L))
                .losing(DropReason.TOO_LARGE, 0.2)
                .findingSince("dropping", NOW.minusSeconds(540))
                .local(Local.DISCONNECTED, "connection refused: localhost:1883")
                .findingSince("local_disconnected", NOW.minusSeconds(120))
                .buffer(partition(0, 2_600, null))
                .disconnected("connection failed: Connection refused")
                .build();
    }

    private static BridgeSnapshot filling(String name, long step) {
        long enqueue = passed(name, 9_000 + step, 1_400);
        long waiting = 2_900_000 + 1_000 * step;
        BridgeSnapshotBuilder snapshot = bridge(name)
                .outlook(NOW.minusSeconds(14_400), NOW.plusSeconds(4_300), null, 2 * GB)
                .counters(enqueue, enqueue - waiting, enqueue - waiting, 0)
                .sinceAcknowledgedMillis(20);
        for (int index = 0; index < 4; index++) {
            snapshot.buffer(bufferRow(index, true, false, waiting / 4, GB * 83 / 100, GB, 3_300_000, null));
            snapshot.connector(connectorRow(index, Status.CONNECTED, 0, 32, 0, null));
        }
        return snapshot.build();
    }

    private static BridgeSnapshot draining(String name, long step) {
        return flowing(name, step, 1_400)
                .outlook(NOW, null, NOW.plusSeconds(9_000), 0)
                .build();
    }

    private static BridgeSnapshot unheard(String name, long step) {
        return flowing(name, step, 0.4)
                .outlook(NOW.minusSeconds(400), null, null, 40 * GB)
                .local(Local.DISCONNECTED, "connection refused: localhost:1883")
                .build();
    }

    private static BridgeSnapshot half(String name, long step) {
        long enqueue = passed(name, step, 9);
        return bridge(name)
                .outlook(NOW.minusSeconds(61), null, null, 40 * GB)
                .counters(enqueue, enqueue - 240, enqueue - 240, 0)
                .retried(Map.of("timeout", 7L))
                .buffer(partition(0, 0, null))
                .buffer(bufferRow(1, true, false, 240, 48_000, GB, 61_000, null))
                .connected(0, 2)
                .disconnected("no answer within 30 s")
                .build();
    }

    private static BridgeSnapshot broken(String name, long step) {
        long enqueue = passed(name, Math.min(step, 60), 640);
        return bridge(name)
                .counters(enqueue, enqueue - 61_000, enqueue - 75_214, 14_214)
                .dropped(Map.of(DropReason.OVERFLOW, 14_002L, DropReason.EXPIRED, 212L))
                .retried(Map.of("reason_code", 1_204L, "timeout", 12L, "connection_lost", 96L))
                .buffer(bufferRow(0, true, true, 30_400, GB * 97 / 100, GB, 7_260_000, "no space left"))
                .buffer(bufferRow(1, true, false, 30_600, GB * 61 / 100, GB, 7_190_000, null))
                .buffer(bufferRow(2, false, true, 0, 0, GB, 0, "locked by another process"))
                .buffer(partition(3, 0, null))
                .connected(32, 32)
                .connected(0, 0)
                .build();
    }

    private static BufferSnapshot partition(int index, long buffered, @Nullable String problem) {
        return bufferRow(index, true, false, buffered, 180_000 + buffered * 300, GB, buffered > 0 ? 120 : 0, problem);
    }

    private static long passed(String name, long steps, double rate) {
        return Math.round(rate * SECONDS_PER_STEP * (steps + 3 * Math.sin(steps / 7.0 + name.length())));
    }

    private static double wave(String name, long step) {
        return Math.sin(step / 5.0 + name.hashCode());
    }
}
