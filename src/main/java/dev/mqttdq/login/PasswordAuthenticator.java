package dev.mqttdq.login;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.springframework.security.crypto.password.PasswordEncoder;

/**
 * Checks passwords for one port of the service.
 *
 * <p>The slow hash runs once for each correct password ({@link CredentialCache}), never for an unknown user, and for at
 * most {@value LoginThrottle#ALLOWED} wrong passwords per minute, user and address. It uses at most half of the
 * processors, serves addresses round-robin, and skips cancelled checks.
 *
 * <p>Every rejection has the same delay, whatever its reason, which prevents user enumeration. A user that has
 * authenticated from an address can do so again, however many wrong passwords others try from there. The price is that,
 * while the password is cached, guesses from that address are not throttled either, so passwords should be long.
 *
 * <p>Thread-safe and non-blocking.
 */
public final class PasswordAuthenticator {

    /** The delay of a rejection. */
    public static final Duration DELAY = Duration.ofSeconds(1);

    private static final int WAITING = 1000;
    private static final String PLAIN = "{noop}";
    private static final String ALGORITHM = "HmacSHA256";

    private final PasswordEncoder passwords;
    private final LongSupplier nanoTime;
    private final long delayNanos;
    private final SecretKeySpec key;
    private final CredentialCache right;
    private final LoginThrottle ofUsers;
    /** A separate throttle for unknown users, so that invented names cannot evict real ones. */
    private final LoginThrottle ofNobody;

    private final FairQueue<Check> waiting = new FairQueue<>(WAITING);
    private final ThreadPoolExecutor threads;

    /**
     * @param threadName the name prefix of the hashing threads
     * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
     * @param delay {@link #DELAY}, or another value in tests
     */
    public PasswordAuthenticator(String threadName, PasswordEncoder passwords, LongSupplier nanoTime, Duration delay) {
        this.passwords = passwords;
        this.nanoTime = nanoTime;
        delayNanos = delay.toNanos();
        byte[] random = new byte[32];
        new SecureRandom().nextBytes(random);
        key = new SecretKeySpec(random, ALGORITHM);
        right = new CredentialCache(nanoTime);
        ofUsers = new LoginThrottle(nanoTime);
        ofNobody = new LoginThrottle(nanoTime);
        int maxThreads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        AtomicInteger number = new AtomicInteger();
        threads = new ThreadPoolExecutor(
                maxThreads, maxThreads, 30, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(task, threadName + "-" + number.getAndIncrement());
                    thread.setDaemon(true);
                    return thread;
                });
        threads.allowCoreThreadTimeOut(true);
    }

    /**
     * A login attempt.
     *
     * @param address the client's IP address, as text
     */
    public record Attempt(String username, String password, String address) {

        /** Omits the password. */
        @Override
        public String toString() {
            return username + " from " + address;
        }
    }

    /** The result of a login attempt. */
    public enum Outcome {
        ADMITTED,
        /** The user is unknown, or the password is wrong. */
        WRONG,
        /** The user name is throttled at this address after too many wrong passwords. */
        TOO_MANY_FAILURES,
        /** Too many checks are pending, and this address has the most. */
        BUSY;

        /** A human-readable description. */
        @Override
        public String toString() {
            return this == WRONG
                    ? "wrong user name or password"
                    : name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /** A password check, which may be queued. */
    private record Check(
            Attempt attempt,
            @Nullable String stored,
            String source,
            String proof,
            long since,
            CompletableFuture<Outcome> answer) {

        /** Omits the passwords. */
        @Override
        public String toString() {
            return attempt.toString();
        }
    }

    /** The network of an address, for throttling. An IPv6 client controls a whole /64 and can use any address in it. */
    public static String network(String address) {
        if (address.indexOf(':') < 0) {
            return address;
        }
        try {
            // Text with a colon is parsed as a literal, without a DNS lookup.
            return HexFormat.of().formatHex(InetAddress.getByName(address).getAddress(), 0, 8);
        } catch (UnknownHostException e) {
            return address;
        }
    }

    /**
     * Checks a user's password. Completes immediately if it is correct and cached. To abandon the check, complete or
     * cancel the future.
     *
     * @param stored the password in Spring Security's or mosquitto's notation; null if the user does not exist
     */
    public CompletableFuture<Outcome> check(Attempt attempt, @Nullable String stored) {
        String network = network(attempt.address());
        Check check = new Check(
                attempt,
                stored,
                keyed(attempt.username(), network),
                keyed(stored == null ? "" : stored, attempt.password()),
                nanoTime.getAsLong(),
                new CompletableFuture<>());
        Outcome known = known(check);
        if (known != null) {
            answer(check, known);
            return check.answer;
        }
        Optional<Check> evicted = waiting.add(network, check);
        if (evicted.isEmpty()) {
            threads.execute(this::checkNext);
        } else {
            answer(evicted.get(), Outcome.BUSY);
        }
        return check.answer;
    }

    /** Whether checking this user's password may need the slow hash, because it is not cached. */
    public boolean isSlow(String username, @Nullable String stored) {
        return stored != null && !stored.startsWith(PLAIN) && right.matches(username, stored, "") == null;
    }

    /** The number of checks that wait for a thread. */
    public int backlog() {
        return threads.getQueue().size();
    }

    /**
     * Records a long-lived connection of this user. The password stays cached until {@link #disconnected}, and for a
     * while after.
     */
    public void connected(String username) {
        right.connected(username);
    }

    public void disconnected(String username) {
        right.disconnected(username);
    }

    private void checkNext() {
        Optional<Check> next = waiting.poll();
        if (next.isEmpty() || next.get().answer.isDone()) {
            return;
        }
        Check check = next.get();
        // Another check may have determined the result in the meantime.
        Outcome known = known(check);
        answer(check, known == null ? conclude(check, matches(check)) : known);
    }

    /** The outcome if it is known without the slow hash; otherwise null. */
    private @Nullable Outcome known(Check check) {
        LoginThrottle wrong = check.stored == null ? ofNobody : ofUsers;
        if (wrong.contain(check.source, check.proof)) {
            return Outcome.WRONG;
        }
        boolean tooMany = wrong.areTooMany(check.source);
        if (tooMany && !wrong.isWelcome(check.source)) {
            return Outcome.TOO_MANY_FAILURES;
        }
        if (check.stored == null) {
            return conclude(check, false);
        }
        Boolean matches = right.matches(check.attempt.username(), check.stored, check.proof);
        if (matches == null && check.stored.startsWith(PLAIN)) {
            matches = matches(check);
        }
        if (matches != null) {
            return conclude(check, matches);
        }
        return tooMany ? Outcome.TOO_MANY_FAILURES : null;
    }

    private Outcome conclude(Check check, boolean matches) {
        if (check.stored != null && matches) {
            right.remember(check.attempt.username(), check.stored, check.proof);
            ofUsers.welcome(check.source);
            return Outcome.ADMITTED;
        }
        (check.stored == null ? ofNobody : ofUsers).add(check.source, check.proof);
        return Outcome.WRONG;
    }

    private boolean matches(Check check) {
        try {
            return check.stored != null && MosquittoHashes.isHash(check.stored)
                    ? MosquittoHashes.matches(check.attempt.password(), check.stored)
                    : passwords.matches(check.attempt.password(), check.stored);
        } catch (IllegalArgumentException e) {
            // The encoder does not support this hash or this password; either way it does not match.
            return false;
        }
    }

    private void answer(Check check, Outcome outcome) {
        if (outcome == Outcome.ADMITTED) {
            check.answer.complete(outcome);
        } else {
            long left = Math.max(0, delayNanos - (nanoTime.getAsLong() - check.since));
            CompletableFuture.delayedExecutor(left, TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(() -> check.answer.complete(outcome));
        }
    }

    /** A keyed hash of two strings. It reveals nothing without the key, which exists only in this process. */
    private String keyed(String first, String second) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(key);
            byte[] bytes = first.getBytes(StandardCharsets.UTF_8);
            // The length prefix keeps different pairs from producing the same input.
            mac.update((bytes.length + ":").getBytes(StandardCharsets.UTF_8));
            mac.update(bytes);
            return Base64.getEncoder().encodeToString(mac.doFinal(second.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException | InvalidKeyException e) {
            throw new IllegalStateException("every JVM has " + ALGORITHM, e);
        }
    }
}
