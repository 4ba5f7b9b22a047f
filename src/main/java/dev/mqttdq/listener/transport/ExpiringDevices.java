package dev.mqttdq.listener.transport;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.value.CertificateExpiry;
import dev.mqttdq.config.value.CertificateExpiry.Role;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** Warns of the connected devices whose certificates expire soon. Thread-safe. */
public final class ExpiringDevices {

    private static final int MAX_NAMED = 5;

    /**
     * How long a device is remembered after it disconnects. Otherwise a device that connects briefly for each reading
     * would be missed, or its warning would be logged again at each connect.
     */
    private static final Duration RETENTION = Duration.ofHours(1);

    private final InstantSource clock;
    private final IntSupplier maxDevices;

    /** The devices are kept by user name, so that a renewed certificate replaces its predecessor. */
    private final Map<String, Device> devices = new HashMap<>();

    private static final class Device {
        private final CertificateExpiry expiry;
        private int connections;
        private @Nullable Instant disconnectedAt;

        Device(CertificateExpiry expiry) {
            this.expiry = expiry;
        }

        boolean isForgotten(Instant now) {
            return connections == 0
                    && disconnectedAt != null
                    && (!expiry.isNear(now) || now.isAfter(disconnectedAt.plus(RETENTION)));
        }
    }

    public ExpiringDevices(InstantSource clock, IntSupplier maxDevices) {
        this.clock = clock;
        this.maxDevices = maxDevices;
    }

    /** Returns the task to run when the connection has closed. */
    public synchronized Runnable connected(String username, X509Certificate certificate) {
        CertificateExpiry expiry = CertificateExpiry.of(Listener.KEY, Role.OWN, certificate);
        Device known = devices.get(username);
        Device device = known != null && known.expiry.equals(expiry) ? known : new Device(expiry);
        device.connections++;
        if (known != null || devices.size() < maxDevices.getAsInt()) {
            devices.put(username, device);
        }
        return () -> disconnected(device);
    }

    private synchronized void disconnected(Device device) {
        device.connections--;
        device.disconnectedAt = clock.instant();
    }

    /** The warnings about certificates that expire soon, the earliest expiry first. */
    public synchronized List<String> warnings() {
        Instant now = clock.instant();
        devices.values().removeIf(device -> device.isForgotten(now));
        List<CertificateExpiry> near = devices.values().stream()
                .map(device -> device.expiry)
                .filter(expiry -> expiry.isNear(now))
                .sorted(Comparator.comparing(CertificateExpiry::notAfter).thenComparing(CertificateExpiry::subject))
                .toList();
        List<String> warnings = new ArrayList<>();
        for (CertificateExpiry expiry : near.subList(0, Math.min(MAX_NAMED, near.size()))) {
            warnings.add(
                    "listener: the certificate of the device '%s' %s at %s; renew it, or the device cannot reconnect"
                            .formatted(
                                    expiry.subject(),
                                    now.isAfter(expiry.notAfter()) ? "expired" : "expires",
                                    expiry.notAfter()));
        }
        if (near.size() > MAX_NAMED) {
            // Do not state their number. It would change with each login, and each new warning text is logged.
            warnings.add("listener: the certificates of further devices expire soon");
        }
        return warnings;
    }
}
