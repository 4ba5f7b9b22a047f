package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Reports changes of a broker's credential files, certificate files and SSL bundle. It waits until they are unchanged for one more
 * poll, so that a key matches its certificate, and until all are readable.
 *
 * <p>Belongs to the loop of the runtime, and ends with it.
 */
public final class RenewedFiles {

    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final BrokerSettings broker;
    private final ClientRuntime runtime;
    private final Runnable changed;
    private @Nullable Integer inUse;
    private @Nullable Integer seen;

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
        if (inUse == null) {
            inUse = now;
        } else if (now != null && now.equals(seen) && !now.equals(inUse)) {
            inUse = now;
            changed.run();
        }
        seen = now;
        runtime.loop().schedule(INTERVAL, this::look);
    }
}
