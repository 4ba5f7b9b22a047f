package dev.mqttdq.login;

import dev.mqttdq.config.PasswordFile;
import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.validation.CredentialFiles;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.config.value.Secret;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The users of a password file that may be rewritten in place. New and changed hashes apply at the next poll, because a
 * partly written hash is never valid. A missing user may just not be written yet, so a removal waits until the file has
 * stopped changing. If it never stops, a few missing users are removed after a minute, but a larger number is not. An
 * unreadable file counts as empty.
 *
 * <p>One thread polls, and any thread may read.
 */
public final class PasswordFileUsers {

    public static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(PasswordFileUsers.class);
    private static final Duration QUIET_FOR_ONE_USER = Duration.ofSeconds(2);
    private static final Duration QUIET_FOR_SEVERAL_USERS = Duration.ofSeconds(10);

    /** A missing user is removed after this time even if the file keeps changing, so that a revocation takes effect. */
    private static final Duration MAX_REMOVAL_DELAY = Duration.ofMinutes(1);

    /**
     * If a file that keeps changing lacks more users than this, they are not removed, because every read may have
     * caught it half written.
     */
    private static final int FEW_USERS = 10;

    /**
     * The file is copied into memory only if it has at most this many bytes for each user that the heap allows. That
     * bounds the copy to an eighth of the heap.
     */
    private static final int COPIED_BYTES_PER_USER = 256;

    private static final int COPY_STEP_BYTES = 64 << 10;
    private static final int COPY_ATTEMPTS = 5;

    private static final String REMOVALS_WAIT =
            " keeps changing, so the users who are missing from it can still log in; leave it unchanged for 10 s";

    private final String label;
    private final Path file;
    private final Predicate<String> isConfigured;
    private final LongSupplier nanoTime;

    private volatile Map<String, String> hashes = Map.of();
    private volatile List<String> warnings = List.of();
    private volatile boolean locksOutMany;
    private volatile boolean removalsWait;

    /** The users who can still log in although the file lacks them, each with the time since which it is missing. */
    private Map<String, Long> missingSinceNanos = Map.of();

    private List<String> pendingWarnings = List.of();
    private Map<String, Object> attributes = Map.of();
    private long changedAtNanos;

    /**
     * Reads the listener's file.
     *
     * @param isConfigured whether a name is in {@code listener.users}, which overrides the file
     */
    public PasswordFileUsers(Path file, Predicate<String> isConfigured, LongSupplier nanoTime) {
        this(PasswordFile.KEY, file, isConfigured, nanoTime);
    }

    /**
     * Reads a file of HTTP accounts.
     *
     * @param label names the file in warnings
     */
    public PasswordFileUsers(String label, Path file, LongSupplier nanoTime) {
        this(label, file, name -> false, nanoTime);
    }

    private PasswordFileUsers(String label, Path file, Predicate<String> isConfigured, LongSupplier nanoTime) {
        this.label = label;
        this.isConfigured = isConfigured;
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

    public Set<String> names() {
        return Collections.unmodifiableSet(hashes.keySet());
    }

    /** Whether the file is empty, unreadable, too large or mostly invalid. */
    public boolean locksOutMany() {
        return hashes.isEmpty() || (locksOutMany && !warnings.isEmpty());
    }

    public List<String> warnings() {
        return removalsWait
                ? Stream.concat(warnings.stream(), Stream.of(label + REMOVALS_WAIT))
                        .toList()
                : warnings;
    }

    /** Checks the file for changes. Returns whether a user may have been removed, or may have another hash. */
    public boolean poll() {
        long now = nanoTime.getAsLong();
        boolean reread = readIfChanged(now);
        boolean oneOfMany = missingSinceNanos.size() == 1 && hashes.size() > 1;
        Duration quiet = missingSinceNanos.isEmpty() || oneOfMany ? QUIET_FOR_ONE_USER : QUIET_FOR_SEVERAL_USERS;
        boolean settled = now - changedAtNanos >= quiet.toNanos();
        boolean removed = removeMissing(settled ? Duration.ZERO : MAX_REMOVAL_DELAY, now);
        if (settled || (removed && missingSinceNanos.isEmpty())) {
            report();
        }
        return reread || removed;
    }

    private boolean readIfChanged(long now) {
        try {
            for (int attempt = 0; attempt < COPY_ATTEMPTS; attempt++) {
                Map<String, Object> before = readAttributes();
                if (before.equals(attributes) && !mayHideChange(now)) {
                    return false;
                }
                PasswordFile content = readUnlessChanging(before);
                if (content == null || !before.equals(attributes)) {
                    changedAtNanos = now;
                }
                if (content != null) {
                    attributes = before;
                    pendingWarnings = content.warnings();
                    locksOutMany = content.locksOutMany();
                    replace(content.hashes(), now);
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            pendingWarnings = List.of(CredentialFiles.lockOutWarning(label, file, e));
            if (!attributes.isEmpty()) {
                attributes = Map.of();
                changedAtNanos = now;
                replace(new HashMap<>(), now);
            }
            return false;
        }
    }

    /**
     * Reads the file. Returns null if it changed during the read, because the result could then combine a name from one
     * version with a hash from the other. The bytes are copied before they are parsed, because parsing can take longer
     * than the time between two rewrites.
     */
    private @Nullable PasswordFile readUnlessChanging(Map<String, Object> before) throws IOException {
        int maxUsers = MemoryBudget.OF_PROCESS.passwordFileUsers();
        long size = (Long) Objects.requireNonNull(before.get("size"));
        if (size > Math.min((long) maxUsers * COPIED_BYTES_PER_USER, Integer.MAX_VALUE / 2)) {
            PasswordFile content = PasswordFile.read(label, file, hashes, maxUsers);
            return before.equals(readAttributes()) ? content : null;
        }
        byte[] copy = new byte[(int) size];
        try (InputStream in = RegularFile.open(file)) {
            // Read in steps. For a single large read, the JDK would allocate a direct buffer of the file's size, and
            // keep it cached for this thread.
            for (int at = 0; at < copy.length; at += COPY_STEP_BYTES) {
                int length = Math.min(COPY_STEP_BYTES, copy.length - at);
                if (in.readNBytes(copy, at, length) < length) {
                    return null;
                }
            }
        }
        return before.equals(readAttributes())
                ? PasswordFile.read(label, new ByteArrayInputStream(copy), hashes, maxUsers)
                : null;
    }

    /**
     * The attributes that show whether the file has changed. Links are followed, because Kubernetes updates a mounted
     * Secret by changing a link.
     */
    private Map<String, Object> readAttributes() throws IOException {
        return Files.readAttributes(file, "unix:fileKey,size,lastModifiedTime,ctime");
    }

    /**
     * Whether the file may have changed although its attributes have not. If timestamps are in whole seconds, a second
     * edit of the same size can leave the same attributes.
     */
    private boolean mayHideChange(long now) {
        return now - changedAtNanos < QUIET_FOR_ONE_USER.toNanos()
                && attributes.get("ctime") instanceof FileTime time
                && time.toMillis() % 1_000 == 0;
    }

    private void replace(Map<String, String> next, long now) {
        Map<String, Long> missing = new HashMap<>();
        List<String> changed = new ArrayList<>();
        hashes.forEach((name, hash) -> {
            String nextHash = next.putIfAbsent(name, hash);
            if (nextHash == null) {
                missing.put(name, missingSinceNanos.getOrDefault(name, now));
            } else if (!nextHash.equals(hash)) {
                changed.add(name);
            }
        });
        warnIfConfigured(changed);
        missingSinceNanos = missing;
        hashes = next;
    }

    private boolean removeMissing(Duration delay, long now) {
        List<String> due = missingSinceNanos.entrySet().stream()
                .filter(user -> now - user.getValue() >= delay.toNanos())
                .map(Map.Entry::getKey)
                .toList();
        boolean many = due.size() > FEW_USERS || (!due.isEmpty() && due.size() == hashes.size());
        boolean waits = many && now - changedAtNanos < QUIET_FOR_ONE_USER.toNanos();
        if (waits && !removalsWait) {
            log.warn("{}{}", label, REMOVALS_WAIT);
        }
        removalsWait = waits;
        if (due.isEmpty() || waits) {
            return false;
        }
        Map<String, String> next = new HashMap<>(hashes);
        due.forEach(next::remove);
        due.forEach(missingSinceNanos::remove);
        hashes = next;
        log.info("{}: removed {} of {} users", label, due.size(), due.size() + next.size());
        warnIfConfigured(due);
        return true;
    }

    private void warnIfConfigured(List<String> revoked) {
        List<String> remaining = revoked.stream().filter(isConfigured).toList();
        if (!remaining.isEmpty()) {
            log.warn(
                    "{} has changed, but {} can still log in through listener.users; remove the name there too",
                    label,
                    PasswordFile.listed(remaining));
        }
    }

    private void report() {
        pendingWarnings.stream().filter(warning -> !warnings.contains(warning)).forEach(log::warn);
        warnings = pendingWarnings;
    }
}
