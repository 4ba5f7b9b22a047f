package dev.mqttdq.login;

import dev.mqttdq.config.PasswordFile;
import dev.mqttdq.config.validation.CredentialFiles;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.config.value.Secret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The users of a password file that may be rewritten in place. New and changed hashes apply at the next poll, because a
 * partly written hash is never valid. A missing user may just not be written yet, so a removal waits until the file has
 * stopped changing. An unreadable file counts as empty.
 *
 * <p>One thread polls, and any thread may read.
 */
public final class PasswordFileUsers {

    public static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(PasswordFileUsers.class);
    private static final Duration QUIET_FOR_ONE_USER = Duration.ofSeconds(2);
    private static final Duration QUIET_FOR_SEVERAL_USERS = Duration.ofSeconds(10);

    /** A file that never stops changing must not keep a revoked user. */
    private static final Duration MAX_REMOVAL_DELAY = Duration.ofMinutes(1);

    private final Path file;
    private final LongSupplier nanoTime;

    private volatile Map<String, String> hashes = Map.of();
    private volatile List<String> warnings = List.of();
    private volatile boolean locksOutMany;

    /** The users who still have their hash although the file lacks them. */
    private Map<String, Long> missingSinceNanos = Map.of();

    private List<String> pendingWarnings = List.of();
    private Map<String, Object> attributes = Map.of();
    private long changedAtNanos;

    /** Reads the file. */
    public PasswordFileUsers(Path file, LongSupplier nanoTime) {
        this.file = file;
        this.nanoTime = nanoTime;
        poll();
        report();
    }

    /** Null if the user does not exist. */
    public @Nullable Secret hash(String username) {
        String hash = hashes.get(username);
        return hash == null ? null : new Secret(hash);
    }

    /** Whether the file is empty, unreadable, too large or mostly invalid. */
    public boolean locksOutMany() {
        return hashes.isEmpty() || (locksOutMany && !warnings.isEmpty());
    }

    public List<String> warnings() {
        return warnings;
    }

    /** Returns whether a user may have been removed, or may have another hash. */
    public boolean poll() {
        long now = nanoTime.getAsLong();
        boolean reread = readIfChanged(now);
        boolean oneOfMany = missingSinceNanos.size() == 1 && hashes.size() > 1;
        Duration quiet = missingSinceNanos.isEmpty() || oneOfMany ? QUIET_FOR_ONE_USER : QUIET_FOR_SEVERAL_USERS;
        boolean settled = now - changedAtNanos >= quiet.toNanos();
        boolean removed = removeMissing(settled ? Duration.ZERO : MAX_REMOVAL_DELAY, now);
        if (settled || removed) {
            report();
        }
        return reread || removed;
    }

    private boolean readIfChanged(long now) {
        try {
            Map<String, Object> before = readAttributes();
            if (before.equals(attributes) && !mayHideChange(now)) {
                return false;
            }
            PasswordFile content = PasswordFile.read(file, hashes, MemoryBudget.OF_PROCESS.passwordFileUsers());
            if (!before.equals(attributes)) {
                changedAtNanos = now;
            }
            // A read during a rewrite could join the name of one version with a hash of the other.
            if (!before.equals(readAttributes())) {
                return false;
            }
            attributes = before;
            pendingWarnings = content.warnings();
            locksOutMany = content.locksOutMany();
            replace(content.hashes(), now);
            return true;
        } catch (IOException e) {
            // The path may come from a secret variable.
            String cause = CredentialFiles.cause(e).replace(file.toString(), "it");
            pendingWarnings = List.of(PasswordFile.KEY + " cannot be read (" + cause
                    + "), so its users are locked out; restore it, and let the service's user read it");
            if (!attributes.isEmpty()) {
                attributes = Map.of();
                changedAtNanos = now;
                replace(new HashMap<>(), now);
            }
            return false;
        }
    }

    /** Follows links, which is how Kubernetes replaces a Secret. */
    private Map<String, Object> readAttributes() throws IOException {
        return Files.readAttributes(file, "unix:fileKey,size,lastModifiedTime,ctime");
    }

    /** With timestamps in whole seconds, a second edit of the same size can have the same attributes. */
    private boolean mayHideChange(long now) {
        return now - changedAtNanos < QUIET_FOR_ONE_USER.toNanos()
                && attributes.get("ctime") instanceof FileTime time
                && time.toMillis() % 1_000 == 0;
    }

    private void replace(Map<String, String> next, long now) {
        Map<String, Long> missing = new HashMap<>();
        hashes.forEach((name, hash) -> {
            if (next.putIfAbsent(name, hash) == null) {
                missing.put(name, missingSinceNanos.getOrDefault(name, now));
            }
        });
        missingSinceNanos = missing;
        hashes = next;
    }

    private boolean removeMissing(Duration delay, long now) {
        List<String> due = missingSinceNanos.entrySet().stream()
                .filter(user -> now - user.getValue() >= delay.toNanos())
                .map(Map.Entry::getKey)
                .toList();
        if (due.isEmpty()) {
            return false;
        }
        Map<String, String> next = new HashMap<>(hashes);
        due.forEach(next::remove);
        due.forEach(missingSinceNanos::remove);
        hashes = next;
        log.info("{}: removed {} of {} users", PasswordFile.KEY, due.size(), due.size() + next.size());
        return true;
    }

    private void report() {
        pendingWarnings.stream().filter(warning -> !warnings.contains(warning)).forEach(log::warn);
        warnings = pendingWarnings;
    }
}
