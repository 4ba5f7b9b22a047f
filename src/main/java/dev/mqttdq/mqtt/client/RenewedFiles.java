package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.mqtt.transport.Causes;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports changes of a broker's credential files, certificate files and SSL bundle. It waits until they are unchanged for one more
 * poll, so that a key matches its certificate, and until all are valid.
 *
 * <p>Belongs to the loop of the runtime, and ends with it.
 */
public final class RenewedFiles {

    private static final Logger log = LoggerFactory.getLogger(RenewedFiles.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final BrokerSettings broker;
    private final ClientRuntime runtime;
    private final Runnable changed;
    private @Nullable Integer inUse;
    private @Nullable Integer seen;
    private boolean rejected;

    private RenewedFiles(BrokerSettings broker, ClientRuntime runtime, Runnable changed) {
        this.broker = broker;
        this.runtime = runtime;
        this.changed = changed;
    }

    /** To be called before the first connection begins. */
    public static void watch(BrokerSettings broker, ClientRuntime runtime, Runnable changed) {
        if (!broker.files().isEmpty() || broker.ssl().bundle() != null) {
            new RenewedFiles(broker, runtime, changed).look();
        }
    }

    private void look() {
        var unused = runtime.network()
                .fingerprint(broker)
                .whenComplete((now, failure) -> runtime.loop().execute(() -> saw(now)));
    }

    private void saw(@Nullable Integer now) {
        boolean isStable = Objects.equals(now, seen);
        seen = now;
        if (inUse == null) {
            inUse = now;
        }
        // Files that were restored are validated too, which withdraws the warning.
        if (isStable && (rejected || !Objects.equals(now, inUse))) {
            var unused = runtime.network()
                    .acceptsRenewal(broker)
                    .whenComplete((accepted, failure) ->
                            runtime.loop().execute(() -> validated(Boolean.TRUE.equals(accepted), failure)));
        } else {
            runtime.loop().schedule(INTERVAL, this::look);
        }
    }

    private void validated(boolean accepted, @Nullable Throwable failure) {
        if (failure != null && !rejected) {
            log.warn(
                    "Not reconnecting to {} with its changed files ({}); replace them",
                    broker.called(),
                    Causes.deepest(failure));
        }
        rejected = !accepted;
        if (accepted && seen != null && !seen.equals(inUse)) {
            inUse = seen;
            changed.run();
        }
        runtime.loop().schedule(INTERVAL, this::look);
    }
}
