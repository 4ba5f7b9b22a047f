package dev.mqttdq.mqtt.transport;

import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.CertificateExpiry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Tracks the expiry of the certificates of brokers, the listener and SSL bundles, and logs when one is near.
 * Thread-safe.
 */
@Component
public final class Certificates implements RuntimeWarnings {

    private static final Logger log = LoggerFactory.getLogger(Certificates.class);
    private static final Comparator<CertificateExpiry> BY_EXPIRY = Comparator.comparing(CertificateExpiry::notAfter);

    private final ConfigurationService configurations;
    private final TlsClients tls;
    private final ValidatedBundles bundles;
    private volatile Supplier<Served> listener = () -> Served.NONE;
    private volatile @Nullable String problem;
    private volatile List<CertificateExpiry> expiries = List.of();
    private volatile List<String> warnings = List.of();

    /**
     * The state of the listener's certificate files.
     *
     * @param unusable why renewed files are not in use
     */
    public record Served(List<CertificateExpiry> expiries, List<String> unusable, List<String> warnings) {
        public static final Served NONE = new Served(List.of(), List.of(), List.of());
    }

    Certificates(ConfigurationService configurations, TlsClients tls, ValidatedBundles bundles) {
        this.bundles = bundles;
        this.configurations = configurations;
        this.tls = tls;
    }

    public void watchListener(Supplier<Served> state) {
        listener = state;
    }

    /** The earliest expiry for each broker or bundle, and role. */
    public List<CertificateExpiry> expiries() {
        return expiries;
    }

    /**
     * Returns the certificate problem that needs attention at this site, without file names. The expiry of a broker's
     * own certificate is left out, because this site cannot renew it.
     */
    public Optional<String> problem() {
        return Optional.ofNullable(problem);
    }

    /**
     * Returns the earliest expiry of this site's own certificates. A broker's certificate is left out: its date would
     * be the same at all sites, and would hide their later dates.
     */
    public Optional<Instant> earliest() {
        return expiries.stream()
                .filter(one -> one.role() == CertificateExpiry.Role.OWN)
                .min(BY_EXPIRY)
                .map(CertificateExpiry::notAfter);
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    @Scheduled(fixedDelay = 2_000)
    synchronized void refresh() {
        Served served = listener.get();
        Stream<CertificateExpiry> ofBrokers =
                configurations.current().brokers().stream().flatMap(broker -> tls.expiries(broker).stream());
        expiries = List.copyOf(Stream.of(ofBrokers, tls.bundleExpiries().stream(), served.expiries().stream())
                .flatMap(Function.identity())
                .collect(Collectors.toMap(
                        one -> one.section() + " " + one.role(),
                        one -> one,
                        BinaryOperator.minBy(BY_EXPIRY),
                        TreeMap::new))
                .values());
        Instant now = Instant.now();
        List<BrokerSettings> brokers = configurations.current().brokers();
        List<String> unusable = Stream.concat(
                        Stream.concat(bundles.problems(), served.unusable().stream()),
                        brokers.stream().flatMap(broker -> tls.renewalProblem(broker).stream()))
                .toList();
        List<CertificateExpiry> near =
                expiries.stream().filter(one -> one.isNear(now)).toList();
        problem = unusable.isEmpty()
                ? near.stream()
                        .filter(one -> one.role() != CertificateExpiry.Role.SERVER)
                        .min(BY_EXPIRY)
                        .map(one -> one.warning(now))
                        .orElse(null)
                : "a certificate or key store is unusable";
        List<String> current = new ArrayList<>(unusable);
        current.addAll(served.warnings());
        near.forEach(one -> current.add(one.warning(now)));
        brokers.stream().flatMap(tls::skippedFiles).forEach(current::add);
        current.stream().filter(text -> !warnings.contains(text)).forEach(text -> log.warn("{}", text));
        warnings = List.copyOf(current);
    }
}
