package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.mqtt.packet.Login;
import dev.mqttdq.mqtt.transport.Causes;
import dev.mqttdq.mqtt.transport.TlsClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports changes of a broker's credential files, certificate files and SSL bundle. It waits until they are unchanged
 * for one more poll, so that a key matches its certificate, and until all are valid.
 *
 * <p>Its polls run one after another on threads that may block. It reports on the runtime's loop, and ends with it.
 */
public final class RenewedFiles {

    private static final Logger log = LoggerFactory.getLogger(RenewedFiles.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final BrokerSettings broker;
    private final ClientRuntime runtime;
    private final TlsClients tls;
    private final Runnable changed;
    private @Nullable Integer inUse;
    private @Nullable Integer seen;
    private boolean rejected;

    private RenewedFiles(BrokerSettings broker, ClientRuntime runtime, Runnable changed) {
        this.broker = broker;
        this.runtime = runtime;
        tls = runtime.network().tls();
        this.changed = changed;
    }

    /** Starts watching the broker's files. Call it before the first connection begins. */
    public static void watch(BrokerSettings broker, ClientRuntime runtime, Runnable changed) {
        if (!broker.files().isEmpty() || broker.ssl().bundle() != null) {
            new RenewedFiles(broker, runtime, changed).poll();
        }
    }

    private void poll() {
        runtime.network().platform().blockingTasks().execute(() -> {
            if (areRenewed()) {
                runtime.loop().execute(changed);
            }
            runtime.loop().schedule(INTERVAL, this::poll);
        });
    }

    private boolean areRenewed() {
        Integer now = fingerprint();
        boolean isStable = Objects.equals(now, seen);
        seen = now;
        if (inUse == null) {
            inUse = now;
        }
        // Files that were restored are validated too, which withdraws the warning.
        if (isStable && (rejected || !Objects.equals(now, inUse))) {
            rejected = !areUsable();
            if (!rejected && now != null && !now.equals(inUse)) {
                inUse = now;
                return true;
            }
        }
        return false;
    }

    /**
     * A hash of the files' contents and of the bundle's version; null if one is unreadable, which validation reports.
     */
    private @Nullable Integer fingerprint() {
        try {
            int all = System.identityHashCode(tls.bundle(broker.ssl()));
            for (Path file : broker.files()) {
                all = 31 * all + Arrays.hashCode(RegularFile.read(file));
            }
            return all;
        } catch (IOException | RuntimeException e) {
            return null;
        }
    }

    /** Whether a working connection may be closed for the current files. */
    private boolean areUsable() {
        try {
            Login login = Login.of(broker);
            if ((broker.access().passwordFile() != null && login.password().isEmpty())
                    || (broker.access().usernameFile() != null
                            && login.username().isEmpty())) {
                throw new IOException("username_file or password_file is empty");
            }
            return !broker.ssl().enable() || tls.acceptsRenewal(broker);
        } catch (IOException | RuntimeException e) {
            if (!rejected) {
                log.warn(
                        "Not reconnecting to {} with its changed files ({}); replace them",
                        broker.displayName(),
                        Causes.deepest(e));
            }
            return false;
        }
    }
}
