package dev.mqttdq.config.site;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

/**
 * The name of this machine or container.
 *
 * @param resolves false if DNS does not know it; releases up to 0.5.0 then called the node {@code localhost}
 */
public record HostName(String name, boolean resolves) {

    static final String UNKNOWN = "localhost";

    /** A container's ID, the pod of a Deployment, and a machine that has no name yet. */
    private static final Pattern GENERATED = Pattern.compile(
            "[0-9a-f]{12}|[0-9a-f]{64}|.+-[bcdf4-9]{8,10}-[a-z0-9]{5}|localhost(\\.localdomain)?|\\(none\\)");

    public static HostName ofThisMachine() {
        try {
            return new HostName(InetAddress.getLocalHost().getHostName(), true);
        } catch (UnknownHostException e) {
            // The JDK reveals the name only here, as "name: cause".
            String message = String.valueOf(e.getMessage());
            int end = message.indexOf(": ");
            return new HostName(end > 0 ? message.substring(0, end) : UNKNOWN, false);
        }
    }

    /** Whether such a name can change at any start. */
    static boolean isGenerated(String name) {
        return GENERATED.matcher(name).matches();
    }
}
