package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.file.WatchedFiles;
import dev.mqttdq.mqtt.packet.Login;
import dev.mqttdq.mqtt.transport.Causes;
import dev.mqttdq.mqtt.transport.TlsClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports changes of a broker's credential files, certificate files and SSL bundle. It reports a change only when the
 * files have stayed the same for one more poll, so that a key matches its certificate, and when all are valid.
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
    private final WatchedFiles<Integer> files = new WatchedFiles<>(null, 1);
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
        files.poll(now);
        if (!files.hasVersionInUse()) {
            files.markInUse();
        }
        // Files that were rejected are validated again even without a change from the version in use, so that restoring
        // them clears the warning.
        if (files.hasStableChange() || (rejected && files.isStable())) {
            rejected = !areUsable();
            if (!rejected && now != null && files.hasStableChange()) {
                files.markInUse();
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
            boolean lacksPassword =
                    broker.access().passwordFile() != null && login.password().isEmpty();
            boolean lacksUsername =
                    broker.access().usernameFile() != null && login.username().isEmpty();
            if (lacksPassword || lacksUsername) {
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
