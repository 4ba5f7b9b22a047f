package dev.mqttdq.mqtt.transport;

import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.value.CertificateExpiry;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Tracks the expiry of the certificates of all brokers and SSL bundles, and logs when one is near. Thread-safe. */
@Component
public final class Certificates implements RuntimeWarnings {

    private static final Logger log = LoggerFactory.getLogger(Certificates.class);
    private static final Comparator<CertificateExpiry> BY_EXPIRY = Comparator.comparing(CertificateExpiry::notAfter);

    private final ConfigurationService configurations;
    private final TlsClients tls;
    private volatile List<CertificateExpiry> expiries = List.of();
    private volatile List<String> warnings = List.of();

    Certificates(ConfigurationService configurations, TlsClients tls) {
        this.configurations = configurations;
        this.tls = tls;
    }

    /** The earliest expiry for each broker or bundle, and role. */
    public List<CertificateExpiry> expiries() {
        return expiries;
    }

    public Optional<Instant> earliest() {
        return expiries.stream().min(BY_EXPIRY).map(CertificateExpiry::notAfter);
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    @Scheduled(fixedDelay = 2_000)
    synchronized void refresh() {
        Stream<CertificateExpiry> ofBrokers =
                configurations.current().brokers().stream().flatMap(broker -> tls.expiries(broker).stream());
        expiries = List.copyOf(Stream.concat(ofBrokers, tls.bundleExpiries().stream())
                .collect(Collectors.toMap(
                        one -> one.section() + " " + one.role(),
                        one -> one,
                        BinaryOperator.minBy(BY_EXPIRY),
                        TreeMap::new))
                .values());
        Instant now = Instant.now();
        List<String> current = expiries.stream()
                .filter(one -> one.isNear(now))
                .map(one -> one.warning(now))
                .toList();
        current.stream().filter(text -> !warnings.contains(text)).forEach(text -> log.warn("{}", text));
        warnings = current;
    }
}
