package dev.mqttdq.bridge;

import dev.mqttdq.bridge.retained.RunningSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The dependencies that all bridges of this instance share.
 *
 * @param sessions the stored record of broker sessions
 * @param mayPurge whether all sources of the configuration have been read, so that a disabled bridge is certain to be
 *     unwanted and its queue may be set aside
 * @param nanoTime a monotonic clock
 * @param messageClock the time base of message ages, which ignores clock steps
 * @param systemClock for the times that the status shows
 * @param blockingTasks runs the rare work that must not block a loop
 */
record BridgeContext(
        BridgePartitions.Opener partitions,
        Engine engine,
        SessionStore sessions,
        Flows flows,
        MeterRegistry meters,
        BooleanSupplier mayPurge,
        LongSupplier nanoTime,
        InstantSource messageClock,
        Network network,
        RemoteLinks links,
        HoldLimits holdLimits,
        RunningSources sources,
        Executor blockingTasks,
        InstantSource systemClock) {

    /** The free space of the bridge's volume; empty with the Kafka engine, which has no volume. */
    OptionalLong freeBytes(BridgeSettings bridge) {
        BridgeLogs logs = engine.bridgeLogs();
        return engine.logs().isRemote() ? OptionalLong.empty() : OptionalLong.of(logs.freeBytes(logs.root(bridge)));
    }
}
