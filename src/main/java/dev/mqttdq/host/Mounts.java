package dev.mqttdq.host;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The mounts of a container. Immutable. */
final class Mounts {

    private static final int SOURCE_FIELD = 3;
    private static final int MOUNT_POINT_FIELD = 4;
    private static final Pattern OCTAL_ESCAPE = Pattern.compile("\\\\([0-7]{3})");

    /** Docker and podman give an anonymous volume a random name of this form. */
    private static final Pattern ANONYMOUS_VOLUME = Pattern.compile(".*/[0-9a-f]{64}/_data");

    private final Map<String, String> sourceByMountPoint = new HashMap<>();

    /** @param mountInfo the content of {@code /proc/self/mountinfo} */
    Mounts(String mountInfo) {
        mountInfo
                .lines()
                .map(line -> line.split(" "))
                .filter(fields -> fields.length > MOUNT_POINT_FIELD)
                .forEach(fields -> sourceByMountPoint.put(unescape(fields[MOUNT_POINT_FIELD]), fields[SOURCE_FIELD]));
    }

    /**
     * Describes where a directory is stored if a new container would not see its content; empty if it is on a lasting
     * volume. The path must be absolute and without symbolic links.
     */
    Optional<String> ephemeralStorage(Path directory) {
        for (Path path = directory; path.getParent() != null; path = path.getParent()) {
            String source = sourceByMountPoint.get(path.toString());
            if (source != null) {
                return ANONYMOUS_VOLUME.matcher(source).matches()
                        ? Optional.of("an anonymous volume")
                        : Optional.empty();
            }
        }
        return Optional.of("the container's own layer");
    }

    private static String unescape(String field) {
        return OCTAL_ESCAPE
                .matcher(field)
                .replaceAll(code -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 8))));
    }
}
