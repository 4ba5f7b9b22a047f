package dev.mqttdq.config.site;

import dev.mqttdq.config.NameChange;
import dev.mqttdq.config.NameChange.Answer;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.file.JsonStateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * Resolves the node name, and the site ID, which is the random part of the default client IDs. The name is the
 * configured one, or else the host name, except that a generated host name never replaces the name in the data
 * directory.
 *
 * <p>After a {@link NameChange}, the site uses an ID derived from the stored one, so that a copy does not disconnect
 * its original. A renamed site gets the stored ID back, and a copy keeps the derived one. Thread-safe.
 */
public final class SiteIdentity {

    private static final int VERSION = 2;
    private static final List<String> SESSION_FILES = List.of("local-sessions.properties", "queue-sessions.properties");
    private static final Pattern COMMON_NAME = Pattern.compile(
            "(?i)(localhost|raspberrypi|ubuntu|debian|fedora|alpine|openwrt|beaglebone|gateway|mqtt-dq(-\\d+)?)(\\.local(domain)?)?");

    private final Path dataDir;
    private final JsonStateFile<Stored> file;
    private final SiteId id;
    private final Use use;
    private final Supplier<HostName> hostName;
    private final boolean isNameNew;
    private Stored state;

    /** How the data directory is used. */
    public enum Use {
        /** A command-line command only reads it. */
        COMMAND,
        SERVICE,
        /** With the Kafka engine, the broker sessions belong to all instances, so no name is stored. */
        SHARED_STORAGE
    }

    /**
     * @param host the host name for which {@code name} was chosen; null if it was configured
     * @param idOwner the node name to which the stored site ID belongs; null if several nodes may have used that ID
     *     under release 0.5.0
     * @param localPrefix the default client ID prefix at the local broker; null until a configuration needs it
     */
    private record Stored(
            String name,
            @Nullable String host,
            @Nullable String idOwner,
            @Nullable NameChange change,
            @Nullable String localPrefix) {
        Stored {
            Objects.requireNonNull(name);
        }
    }

    /** Reads the stored identity. It writes nothing. */
    public SiteIdentity(Path dataDir, @Nullable String configured, Supplier<HostName> hostName, Use use) {
        this.dataDir = dataDir;
        this.use = use;
        this.hostName = hostName;
        file = new JsonStateFile<>(dataDir.resolve("site.json"), VERSION, Stored.class, SiteIdentity::upgrade);
        id = new SiteId(dataDir, use != Use.COMMAND);
        Stored last = use == Use.SHARED_STORAGE || !Files.isReadable(dataDir)
                ? null
                : file.read().orElse(null);
        if (configured != null) {
            state = next(last, configured, null);
        } else {
            HostName host = hostName.get();
            state = next(last, nameFor(host, last), host.name());
        }
        isNameNew = last != null && !last.name().equals(state.name());
    }

    /** Whether this is the first start under the present name, in a data directory that had another. */
    public boolean isNameNew() {
        return isNameNew;
    }

    /**
     * Converts a file of version 1, which has no prefix. Every release that wrote that version used the common prefix.
     */
    private static void upgrade(ObjectNode content) {
        if (content.path("version").asInt(0) == 1) {
            content.put("localPrefix", BrokerSettings.COMMON_PREFIX);
        }
    }

    private String nameFor(HostName host, @Nullable Stored last) {
        if (last != null) {
            return host.name().equals(last.host()) || host.isGenerated(host.name()) ? last.name() : host.name();
        }
        if (hasData() && !host.resolves()) {
            return HostName.UNKNOWN;
        }
        // An upgrade re-creates the container, and so changes a generated host name. Use the first name that release
        // 0.5.0 recorded, so that the topics with the node name stay the same.
        return use != Use.SHARED_STORAGE && host.isGenerated(host.name())
                ? id.firstNode().filter(host::isGenerated).orElse(host.name())
                : host.name();
    }

    private Stored next(@Nullable Stored last, String name, @Nullable String host) {
        String prefix = recordedPrefix(last);
        Stored unchanged = new Stored(name, host, name, null, prefix);
        if (use == Use.SHARED_STORAGE || !(id.exists() || hasSessions())) {
            return unchanged;
        }
        if (last == null) {
            return id.firstNode()
                    .filter(first ->
                            !first.equals(name.strip()) && !hostName.get().isGenerated(first))
                    .map(first -> new Stored(name, host, null, new NameChange(first, Answer.PENDING, true), prefix))
                    .orElse(unchanged);
        }
        if (last.name().equals(name)) {
            return new Stored(name, host, last.idOwner(), last.change(), prefix);
        }
        return new Stored(
                name,
                host,
                Objects.requireNonNullElse(last.idOwner(), last.name()),
                new NameChange(last.name(), Answer.PENDING, false),
                prefix);
    }

    /**
     * The recorded client ID prefix at the local broker; null for a new data directory. Data without {@code site.json}
     * was written before that file existed, so its sessions have the common prefix.
     */
    private @Nullable String recordedPrefix(@Nullable Stored last) {
        if (last != null) {
            return last.localPrefix();
        }
        return hasData() ? BrokerSettings.COMMON_PREFIX : null;
    }

    private boolean hasData() {
        return hasSessions() || Files.exists(dataDir.resolve("mqttdq.mark"));
    }

    private boolean hasSessions() {
        return SESSION_FILES.stream().map(dataDir::resolve).anyMatch(Files::exists);
    }

    public synchronized String name() {
        return state.name();
    }

    /** The recorded default prefix of client IDs at the local broker. A new data directory records the proposed one. */
    public synchronized String localPrefix(String proposed) {
        String recorded = state.localPrefix();
        if (recorded != null) {
            return recorded;
        }
        state = new Stored(state.name(), state.host(), state.idOwner(), state.change(), proposed);
        return proposed;
    }

    /** Whether other sites probably have this name too. */
    public static boolean isCommon(String name) {
        return COMMON_NAME.matcher(name).matches();
    }

    public synchronized @Nullable NameChange change() {
        return state.change();
    }

    /**
     * The site ID to use: the stored one, or one derived from it while it belongs to another node name. The service
     * creates the stored ID at the first call.
     */
    public synchronized String siteId(ValidationReport findings) {
        String stored = id.get(findings);
        return state.idOwner() == null || name().equals(state.idOwner()) ? stored : derivedFrom(stored);
    }

    private String derivedFrom(String stored) {
        return UUID.nameUUIDFromBytes((stored + name()).getBytes(StandardCharsets.UTF_8))
                .toString()
                .substring(0, stored.length());
    }

    /** Stores the name if it has changed. A failure is logged, and the next call retries. */
    public synchronized void save() {
        if (use == Use.SERVICE) {
            file.write(state);
        }
    }

    /** Stores the operator's answer to the {@link #change}, which must exist. It can change the site ID. */
    public synchronized void answer(Answer answer) throws IOException {
        NameChange change = Objects.requireNonNull(state.change());
        if (answer == Answer.COPIED && id.exists() && !name().equals(state.idOwner())) {
            id.write(derivedFrom(id.get(new ValidationReport())));
        }
        Stored answered = new Stored(
                name(), state.host(), name(), new NameChange(change.formerName(), answer, false), state.localPrefix());
        if (!file.write(answered)) {
            throw new IOException("cannot write site.json in " + dataDir);
        }
        state = answered;
    }
}
