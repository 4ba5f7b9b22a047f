package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.PasswordFile;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ListenerSsl;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.tls.PemFiles;
import dev.mqttdq.config.tls.PemKeyPair;
import dev.mqttdq.config.tls.RevocationLists;
import dev.mqttdq.config.value.CertificateExpiry;
import dev.mqttdq.config.value.CertificateExpiry.Role;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.config.value.Secret;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Loads the certificate, key and password files of a configuration. Failures are warnings, because the files can be
 * provided later.
 */
public final class CredentialFiles {

    public static final String IGNORED_REVOCATIONS =
            "listener.ssl.cacertfile contains a revocation list, which is ignored there; set ssl.crlfile, also to the same file";

    private static final String PASSWORD_FILE = Listener.KEY + ".password_file";

    private final Configuration configuration;
    private final Predicate<String> mayRead;
    private final List<Notice> notices = new ArrayList<>();
    private final List<Problem> unusable = new ArrayList<>();

    private interface Loader<T> {
        T load(Path file) throws IOException, GeneralSecurityException;
    }

    private CredentialFiles(Configuration configuration) {
        this(configuration, any -> true);
    }

    private CredentialFiles(Configuration configuration, Predicate<String> mayRead) {
        this.configuration = configuration;
        this.mayRead = mayRead;
    }

    /** @param mayRead receives the description of each file, which is skipped if the result is false */
    public static List<Notice> check(Configuration configuration, Predicate<String> mayRead) {
        CredentialFiles files = new CredentialFiles(configuration, mayRead);
        configuration.brokers().forEach(files::checkBroker);
        files.checkListener(configuration.queues().listener().ssl());
        files.loadPasswordFile().ifPresent(files::checkPasswordFile);
        return files.notices;
    }

    /** Those of the users who are in the listener's password file; none if it is unreadable. */
    public static List<String> inPasswordFile(Configuration configuration, Collection<String> users) {
        return new CredentialFiles(configuration)
                .loadPasswordFile()
                .map(file -> among(users, file))
                .orElse(List.of());
    }

    private static List<String> among(Collection<String> users, PasswordFile file) {
        return users.stream().filter(file.hashes()::containsKey).toList();
    }

    private Optional<PasswordFile> loadPasswordFile() {
        return load(
                PASSWORD_FILE,
                configuration.queues().listener().passwordFile(),
                file -> PasswordFile.read(
                        PasswordFile.KEY, file, Map.of(), MemoryBudget.OF_PROCESS.passwordFileUsers()));
    }

    private void checkPasswordFile(PasswordFile file) {
        file.warnings().forEach(warning -> notices.add(new Notice(Level.WARN, warning)));
        List<String> twice = among(configuration.queues().listener().users().keySet(), file);
        if (!twice.isEmpty()) {
            notices.add(
                    new Notice(
                            Level.WARN,
                            "listener.users and " + PasswordFile.KEY + " both list " + PasswordFile.listed(twice)
                                    + ". The password in users applies, and removing one entry revokes nothing; keep only one"));
        }
    }

    /** The problem if the listener's password file cannot be opened; empty if it can, or if there is none. */
    public static List<Problem> unreadablePasswordFile(Configuration configuration) {
        CredentialFiles files = new CredentialFiles(configuration);
        files.load(PASSWORD_FILE, configuration.queues().listener().passwordFile(), file -> {
            RegularFile.open(file).close();
            return file;
        });
        return files.unusable;
    }

    /** The listener's files that cannot be loaded. */
    public static List<Problem> unusableOfListener(Configuration configuration) {
        CredentialFiles files = new CredentialFiles(configuration);
        files.checkListener(configuration.queues().listener().ssl());
        return files.unusable;
    }

    private void checkBroker(BrokerSettings broker) {
        load(broker.key() + ".username_file", broker.access().usernameFile(), RegularFile::text);
        load(broker.key() + ".password_file", broker.access().passwordFile(), RegularFile::text);
        load(broker.key() + ".auth_data_file", broker.access().authDataFile(), RegularFile::text);
        SslSettings ssl = broker.ssl();
        if (!ssl.enable()) {
            return;
        }
        List<X509Certificate> authorities = new ArrayList<>();
        String ignored = broker.key() + ".ssl.cacertfile contains a revocation list, but the certificates of brokers"
                + " are not checked for revocation; remove the list";
        load(broker.key() + ".ssl.cacertfile", ssl.cacertfile(), file -> authorities(file, ignored))
                .ifPresent(authorities::addAll);
        load(
                        broker.key() + ".ssl.cacertdir",
                        ssl.cacertdir(),
                        directory -> PemFiles.certificatesIn(
                                directory,
                                skipped -> notices.add(
                                        new Notice(Level.WARN, broker.key() + ".ssl.cacertdir: " + skipped))))
                .ifPresent(authorities::addAll);
        // Check only the CA that expires last, because only a handshake shows which of several the server uses.
        authorities.stream()
                .max(Comparator.comparing(X509Certificate::getNotAfter))
                .ifPresent(last -> warnIfNear(CertificateExpiry.of(broker.key(), Role.CA, last)));
        checkIdentity(broker.key(), ssl.certfile(), ssl.keyfile());
    }

    private void checkListener(ListenerSsl ssl) {
        String ignored = ssl.crlfile() == null ? IGNORED_REVOCATIONS : null;
        List<X509Certificate> authorities = load(
                        Listener.KEY + ".ssl.cacertfile", ssl.cacertfile(), file -> authorities(file, ignored))
                .orElse(List.of());
        authorities.forEach(authority -> warnIfNear(CertificateExpiry.of(Listener.KEY, Role.CA, authority)));
        String key = Listener.KEY + ".ssl.crlfile";
        load(key, ssl.crlfile(), file -> revocations(file, authorities))
                .orElse(RevocationLists.NONE)
                .warnings(key, Instant.now())
                .forEach(warning -> notices.add(new Notice(Level.WARN, warning)));
        checkIdentity(Listener.KEY, ssl.certfile(), ssl.keyfile());
    }

    private static RevocationLists revocations(Path file, List<X509Certificate> authorities)
            throws IOException, GeneralSecurityException {
        return RevocationLists.NONE.replacedBy(RegularFile.read(file), authorities, MemoryBudget.OF_PROCESS);
    }

    /** @param ignored the warning for a revocation list in the file; null if there is none */
    private List<X509Certificate> authorities(Path file, @Nullable String ignored) throws IOException {
        String text = PemFiles.unencryptedText(file);
        if (ignored != null && RevocationLists.occurIn(text)) {
            notices.add(new Notice(Level.WARN, ignored));
        }
        return PemFiles.parse(text);
    }

    private void checkIdentity(String section, @Nullable Path certfile, @Nullable Path keyfile) {
        Optional<PemKeyPair> chain = load(section + ".ssl.certfile", certfile, CredentialFiles::validChain);
        chain.ifPresent(own -> warnIfNear(CertificateExpiry.of(section, Role.OWN, own.certificate())));
        load(section + ".ssl.keyfile", keyfile, file -> {
            PemKeyPair pair = chain.orElse(PemKeyPair.EMPTY).withKey(PemFiles.unencryptedText(file));
            if (chain.isPresent() && !pair.keyMatches()) {
                throw new IOException("the key does not match the first certificate in ssl.certfile");
            }
            return pair;
        });
    }

    private void warnIfNear(CertificateExpiry expiry) {
        Instant now = Instant.now();
        if (expiry.isNear(now)) {
            notices.add(new Notice(Level.WARN, expiry.warning(now)));
        }
    }

    private <T> Optional<T> load(String key, @Nullable Path file, Loader<T> loader) {
        if (file == null) {
            return Optional.empty();
        }
        if (file.endsWith(Secret.MASK)) {
            cannotUse(key, "must be the name of a file, not its content; save the text to a file");
            return Optional.empty();
        }
        String shown = configuration.shown(key, file.toString());
        if (!mayRead.test(key + ": the content of " + shown)) {
            return Optional.empty();
        }
        try {
            return Optional.of(loader.load(file));
        } catch (IOException | GeneralSecurityException | IllegalStateException | IllegalArgumentException e) {
            cannotUse(key, "cannot use " + (file + ": " + cause(e)).replace(file.toString(), shown));
            return Optional.empty();
        }
    }

    private void cannotUse(String key, String cause) {
        unusable.add(new Problem(key, null, cause));
        notices.add(new Notice(Level.WARN, key + ": " + cause));
    }

    /** The warning about an unreadable password file. Omits the path, which may come from a secret variable. */
    public static String lockOutWarning(String label, Path file, IOException failure) {
        return label + " cannot be read (" + cause(failure).replace(file.toString(), "it")
                + "), so its users are locked out; restore it, and let the service's user read it";
    }

    /** Why a file cannot be used. */
    public static String cause(Exception failure) {
        if (failure instanceof NoSuchFileException) {
            return "it does not exist";
        }
        return failure instanceof AccessDeniedException ? "permission denied" : String.valueOf(failure.getMessage());
    }

    private static PemKeyPair validChain(Path file) throws IOException {
        PemKeyPair chain = PemKeyPair.ofChain(PemFiles.unencryptedText(file));
        X509Certificate certificate = chain.certificate();
        try {
            certificate.checkValidity();
        } catch (CertificateException e) {
            throw new IOException(
                    "it is valid only from " + certificate.getNotBefore().toInstant() + " to "
                            + certificate.getNotAfter().toInstant(),
                    e);
        }
        return chain;
    }
}
