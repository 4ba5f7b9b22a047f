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
 * Checks passwords at one door of the service.
 *
 * <p>The slow hash is needed once for each password that is right ({@link CredentialCache}), never for a user that does not
 * exist, and for at most {@value LoginThrottle#ALLOWED} wrong ones a minute of a user from an address. It takes no more than half
 * of the processors, serves the addresses in turn, and skips who is gone.
 *
 * <p>A refusal comes a moment after the question whatever its reason, so that it does not tell which users there are. A user
 * that was let in from an address is let in again, whatever others try from there; they are not slowed either while its
 * password is remembered, so passwords ought to be long.
 *
 * <p>Thread-safe; nothing here waits.
 */
public final class PasswordAuthenticator {

    /** As long as a refusal is put off. */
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
    /** Apart, so that made-up names crowd out no real ones. */
    private final LoginThrottle ofNobody;

    private final FairQueue<Check> waiting = new FairQueue<>(WAITING);
    private final ThreadPoolExecutor threads;

    /**
     * @param threadName of the threads that hash, with a number behind
     * @param nanoTime a monotonic clock, as {@link System#nanoTime}
     * @param delay {@link #DELAY}, or what a test likes better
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
        int most = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        AtomicInteger number = new AtomicInteger();
        threads = new ThreadPoolExecutor(most, most, 30, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
            Thread thread = new Thread(task, threadName + "-" + number.getAndIncrement());
            thread.setDaemon(true);
            return thread;
        });
        threads.allowCoreThreadTimeOut(true);
    }

    /**
     * Somebody wants in.
     *
     * @param address the IP address it comes from, as text
     */
    public record Attempt(String username, String password, String address) {

        /** Without the password. */
        @Override
        public String toString() {
            return username + " from " + address;
        }
    }

    /** What comes of a login. */
    public enum Outcome {
        ADMITTED,
        /** There is no such user, or it has another password. */
        WRONG,
        /** There were so many wrong passwords for this name from this address that no other one is looked at for a while. */
        TOO_MANY_FAILURES,
        /** More logins wait than can be checked soon, most of them from this address. */
        BUSY;

        /** In words. */
        @Override
        public String toString() {
            return this == WRONG
                    ? "wrong user name or password"
                    : name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /** A question that may have to wait. */
    private record Check(
            Attempt attempt,
            @Nullable String stored,
            String source,
            String proof,
            long since,
            CompletableFuture<Outcome> answer) {

        /** Without the passwords. */
        @Override
        public String toString() {
            return attempt.toString();
        }
    }

    /** Whom an address belongs to: with IPv6 everybody has a network of 64 bits, and may come from any address of it. */
    public static String network(String address) {
        if (address.indexOf(':') < 0) {
            return address;
        }
        try {
            // With a colon it is no name that would be looked up.
            return HexFormat.of().formatHex(InetAddress.getByName(address).getAddress(), 0, 8);
        } catch (UnknownHostException e) {
            return address;
        }
    }

    /**
     * Whether it is the user's password; answered at once where it is and that is remembered. Whoever wants the answer no more
     * completes or cancels it.
     *
     * @param stored the password in Spring Security's notation, as in {@code {bcrypt}…}; null where there is no such user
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
        Optional<Check> crowdedOut = waiting.add(network, check);
        if (crowdedOut.isEmpty()) {
            threads.execute(this::checkNext);
        } else {
            answer(crowdedOut.get(), Outcome.BUSY);
        }
        return check.answer;
    }

    /** A connection of this user begins that lasts: its password is remembered until {@link #disconnected} and for a while. */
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
        // Another one may have found out meanwhile.
        Outcome known = known(check);
        answer(check, known == null ? conclude(check, matches(check)) : known);
    }

    /** What can be said without the slow hash; null where that has to tell. */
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
            return passwords.matches(check.attempt.password(), check.stored);
        } catch (IllegalArgumentException e) {
            // The encoder knows no such hash, or takes no such password; either way it does not match.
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

    /** Nobody finds out from it what it was made of who does not know the key, which ends with the process. */
    private String keyed(String first, String second) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(key);
            byte[] bytes = first.getBytes(StandardCharsets.UTF_8);
            // So that no other two texts make the same one.
            mac.update((bytes.length + ":").getBytes(StandardCharsets.UTF_8));
            mac.update(bytes);
            return Base64.getEncoder().encodeToString(mac.doFinal(second.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException | InvalidKeyException e) {
            throw new IllegalStateException("every JVM has " + ALGORITHM, e);
        }
    }
}
