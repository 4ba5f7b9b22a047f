package dev.mqttdq.cli.mosquitto;

import dev.mqttdq.config.RegularFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The bridges and listeners of a mosquitto.conf and its included files. */
final class MosquittoConfig {

    private static final Map<String, String> ALIASES = Map.of(
            "addresses",
            "address",
            "clientid",
            "remote_clientid",
            "username",
            "remote_username",
            "password",
            "remote_password");
    private static final Pattern SPECIAL_SPACE = Pattern.compile("[\\p{Zs}\\p{Cf}]");

    private static final Pattern BRIDGE_OPTION = Pattern.compile(
            "(bridge_|local_|remote_|notification).*|address|topic|cleansession|idle_timeout|keepalive_interval|restart_timeout|round_robin|start_type|threshold|try_private");

    private final List<Section> connections = new ArrayList<>();
    private final List<Section> listeners = new ArrayList<>();
    private final Section global = new Section(new Directive("", "", ""), new ArrayList<>());
    private final List<Directive> defaultListenerOptions = new ArrayList<>();
    private final Set<Path> visited = new HashSet<>();

    /** A {@code connection} or {@code listener} line and the options that belong to it. */
    record Section(Directive header, List<Directive> options) {

        Stream<Directive> all(String key) {
            return options.stream().filter(option -> option.key().equals(key));
        }

        Optional<Directive> last(String key) {
            return all(key).reduce((earlier, later) -> later);
        }
    }

    private MosquittoConfig() {}

    static MosquittoConfig parse(Path file) throws IOException {
        MosquittoConfig config = new MosquittoConfig();
        config.read(file);
        config.addDefaultListener();
        return config;
    }

    List<Section> connections() {
        return connections;
    }

    List<Section> listeners() {
        return listeners;
    }

    /** All options that do not belong to a bridge. */
    Section global() {
        return global;
    }

    /**
     * Adds mosquitto's default listener, if {@code port} or {@code bind_address} appears anywhere in the files. Its
     * other options are those before the first {@code listener} line.
     */
    private void addDefaultListener() {
        Optional<Directive> port = global.last("port");
        Optional<Directive> address = global.last("bind_address");
        port.or(() -> address).ifPresent(line -> {
            String value = port.map(option -> option.number(0)).orElse(1883)
                    + address.map(option -> " " + option.words().get(0)).orElse("");
            listeners.add(0, new Section(new Directive(line.location(), "port", value), defaultListenerOptions));
        });
    }

    private void read(Path file) throws IOException {
        // Lenient decoding, because comments are often in a legacy encoding.
        List<String> lines = RegularFile.withoutByteOrderMark(
                        new String(RegularFile.read(file), StandardCharsets.UTF_8))
                .lines()
                .toList();
        if (!visited.add(file.toRealPath())) {
            return;
        }
        for (int index = 0; index < lines.size(); index++) {
            String[] parts = lines.get(index).strip().split("\\s+", 2);
            String visible = SPECIAL_SPACE.matcher(parts[0]).replaceAll("");
            if (visible.startsWith("#") || (visible.isEmpty() && (parts.length < 2 || parts[1].startsWith("#")))) {
                continue;
            }
            String location = file.getFileName() + ":" + (index + 1);
            if (!visible.equals(parts[0])) {
                // The line is not quoted, because its first word may run on into a password.
                throw new IllegalArgumentException(location
                        + ": has a no-break or zero-width space, which mosquitto does not accept either; retype the line"
                        + " if it was copied from a web page");
            }
            add(
                    file,
                    new Directive(
                            location, ALIASES.getOrDefault(parts[0], parts[0]), parts.length < 2 ? "" : parts[1]));
        }
    }

    private void add(Path file, Directive directive) throws IOException {
        switch (directive.key()) {
            case "include_dir" -> include(file, directive);
            case "connection" -> connections.add(new Section(directive, new ArrayList<>()));
            case "listener" -> listeners.add(new Section(directive, new ArrayList<>()));
            default -> addOption(directive);
        }
    }

    private void addOption(Directive option) {
        if (connections.isEmpty() && isAclRule(option)) {
            throw option.invalid(
                    "this looks like an ACL file, and only the bridges of mosquitto.conf are imported; write its rules as listener.rules, see docs/queues/access-control.md");
        }
        if (!BRIDGE_OPTION.matcher(option.key()).matches()) {
            global.options().add(option);
            (listeners.isEmpty()
                            ? defaultListenerOptions
                            : listeners.get(listeners.size() - 1).options())
                    .add(option);
        } else if (option.value().contains("\uFFFD")) {
            throw option.invalid("not valid UTF-8; convert the file first");
        } else if (connections.isEmpty()) {
            throw option.invalid("a bridge option must follow a connection line");
        } else {
            connections.get(connections.size() - 1).options().add(option);
        }
    }

    /**
     * Whether the line seems to come from an ACL file. There, a {@code topic} line has at most an access type before
     * its pattern, whereas that of a bridge has a direction after it.
     */
    private boolean isAclRule(Directive option) {
        if (!option.key().equals("topic")) {
            return option.key().equals("pattern");
        }
        boolean followsOnlyUsers =
                global.options().stream().allMatch(earlier -> earlier.key().equals("user"));
        return option.value().matches("(read|write|readwrite|deny)\\s.*")
                || (followsOnlyUsers && option.words().size() == 1);
    }

    private void include(Path file, Directive directive) throws IOException {
        Path directory = file.resolveSibling(directive.value());
        if (!Files.isDirectory(directory)) {
            throw directive.invalid("the directory " + directory + " does not exist");
        }
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path included : entries.filter(entry -> entry.toString().endsWith(".conf"))
                    .sorted(Comparator.comparing(Path::toString, String.CASE_INSENSITIVE_ORDER)
                            .thenComparing(Comparator.naturalOrder()))
                    .toList()) {
                read(included);
            }
        }
    }
}
