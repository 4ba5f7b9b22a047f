package dev.mqttdq.config.site;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The name of this machine or container.
 *
 * @param resolves false if DNS does not know it; releases up to 0.5.0 then called the node {@code localhost}
 * @param inContainer whether there is evidence of a container
 */
public record HostName(String name, boolean resolves, boolean inContainer) {

    static final String UNKNOWN = "localhost";

    /**
     * Matches a host name that is a container's ID or the name of a Deployment's pod. A MAC address looks the same as a
     * short ID, so it counts only inside a container.
     */
    private static final Pattern OF_CONTAINER =
            Pattern.compile("[0-9a-f]{12}|[0-9a-f]{64}|.+-[bcdf4-9]{8,10}-[a-z0-9]{5}");

    private static final Pattern UNNAMED = Pattern.compile("localhost(\\.localdomain)?|\\(none\\)");

    public static HostName ofThisMachine() {
        try {
            return new HostName(InetAddress.getLocalHost().getHostName(), true, isContainer());
        } catch (UnknownHostException e) {
            // If the name does not resolve, the JDK reveals it only in this message, as "name: cause".
            String message = String.valueOf(e.getMessage());
            int end = message.indexOf(": ");
            return new HostName(end > 0 ? message.substring(0, end) : UNKNOWN, false, isContainer());
        }
    }

    /**
     * Whether there is a sign of a container: our own image, any image that starts Java as process 1, or a common
     * runtime.
     */
    private static boolean isContainer() {
        return System.getProperty("image.data-dir") != null
                || ProcessHandle.current().pid() == 1
                || Stream.of("container", "KUBERNETES_SERVICE_HOST").anyMatch(System.getenv()::containsKey)
                || Stream.of("/.dockerenv", "/run/.containerenv").map(Path::of).anyMatch(Files::exists);
    }

    /** Whether this name is generated or a placeholder, so that it can change at any start on this host. */
    boolean isGenerated(String candidate) {
        return UNNAMED.matcher(candidate).matches()
                || (inContainer && OF_CONTAINER.matcher(candidate).matches());
    }
}
