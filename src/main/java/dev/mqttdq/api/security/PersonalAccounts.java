package dev.mqttdq.api.security;

import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.validation.AccountFiles;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.login.PasswordFileUsers;
import dev.mqttdq.loop.SerialLoop;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;

/**
 * The operators and viewers of the password files. Every request looks up its account here, so a removed or changed
 * password takes effect at once. That includes a live tail, which is a series of requests.
 *
 * <p>The thread {@code accounts} polls the files, and any thread may read.
 */
final class PersonalAccounts implements RuntimeWarnings, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(PersonalAccounts.class);

    private final AccountFiles files;
    private final String[] viewerRoles;
    private final Optional<PasswordFileUsers> operators;
    private final Optional<PasswordFileUsers> viewers;
    private final SerialLoop loop;

    /**
     * The names that have been in both files, with their hash in the operators' file. Such a name stays locked out
     * until that line is changed or removed. Otherwise, deleting its line from the viewers' file would make it an
     * operator.
     */
    private volatile Map<String, Secret> ambiguous = Map.of();

    private volatile List<String> nameWarnings = List.of();

    /** Reads the files. */
    PersonalAccounts(AccountFiles files, List<String> viewerRoles, LongSupplier nanoTime) {
        this.files = files;
        this.viewerRoles = viewerRoles.toArray(String[]::new);
        operators = open(files.operators(), nanoTime);
        viewers = open(files.viewers(), nanoTime);
        loop = new SerialLoop("accounts", nanoTime);
        checkNames();
    }

    private static Optional<PasswordFileUsers> open(AccountFiles.Source source, LongSupplier nanoTime) {
        Path file = source.file();
        return file == null ? Optional.empty() : Optional.of(new PasswordFileUsers(source.label(), file, nanoTime));
    }

    /** Starts to poll the files for changes. If no file is configured, this starts no thread. */
    void startPolling() {
        if (operators.isPresent() || viewers.isPresent()) {
            loop.execute(() -> loop.repeatFromNow(PasswordFileUsers.POLL_INTERVAL, this::poll));
        }
    }

    void poll() {
        boolean viewersChanged = viewers.map(PasswordFileUsers::poll).orElse(false);
        boolean operatorsChanged = operators.map(PasswordFileUsers::poll).orElse(false);
        if (viewersChanged || operatorsChanged) {
            checkNames();
        }
    }

    private void checkNames() {
        Map<String, Secret> locked = new HashMap<>();
        operators.ifPresent(file -> {
            for (String name : file.names()) {
                Secret hash = file.hash(name);
                if (hash != null && isAmbiguous(name, hash)) {
                    locked.put(name, hash);
                }
            }
        });
        ambiguous = Map.copyOf(locked);
        Set<String> claimed = new HashSet<>(names(viewers));
        claimed.addAll(locked.keySet());
        List<String> found = files.warnings(names(operators), claimed);
        found.stream().filter(warning -> !nameWarnings.contains(warning)).forEach(log::warn);
        nameWarnings = found;
    }

    private static Set<String> names(Optional<PasswordFileUsers> users) {
        return users.map(PasswordFileUsers::names).orElse(Set.of());
    }

    private boolean isAmbiguous(String name, Secret operatorHash) {
        return operatorHash.equals(ambiguous.get(name))
                || viewers.map(file -> file.hash(name)).isPresent();
    }

    /** Looks up an account. A name that is in both files has none. */
    Optional<UserDetails> find(String name) {
        Secret operatorHash = operators.map(file -> file.hash(name)).orElse(null);
        if (operatorHash == null) {
            return find(viewers, name, viewerRoles);
        }
        return isAmbiguous(name, operatorHash)
                ? Optional.empty()
                : find(operators, name, SecurityConfiguration.OPERATOR);
    }

    private static Optional<UserDetails> find(Optional<PasswordFileUsers> users, String name, String... roles) {
        return users.map(file -> file.hash(name))
                .map(Secret::value)
                .map(hash -> User.withUsername(name).password(hash).roles(roles).build());
    }

    @Override
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>(nameWarnings);
        operators.ifPresent(users -> warnings.addAll(users.warnings()));
        viewers.ifPresent(users -> warnings.addAll(users.warnings()));
        return warnings;
    }

    @Override
    public void close() {
        loop.close();
    }
}
