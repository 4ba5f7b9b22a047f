package dev.mqttdq.bridge;

import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.ingress.session.SessionStore;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.mqtt.Network;
import dev.mqttdq.store.Engine;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * What all bridges of this instance are made with.
 *
 * @param sessions where sessions at the local broker are noted
 * @param mayPurge whether it is certain that what is not enabled is not to be
 * @param nanoTime a monotonic clock
 * @param wallClock the time base of message ages, which ignores clock steps
 * @param systemClock for the times that the status shows
 * @param network serves all connections
 * @param blockingTasks runs the rare work that must not block a loop
 */
record BridgeContext(
        Partitions.Opener partitions,
        Engine engine,
        SessionStore sessions,
        Flows flows,
        MeterRegistry meters,
        BooleanSupplier mayPurge,
        LongSupplier nanoTime,
        InstantSource wallClock,
        Network network,
        RemoteLinks links,
        SourceSessions sources,
        Executor blockingTasks,
        InstantSource systemClock) {}
