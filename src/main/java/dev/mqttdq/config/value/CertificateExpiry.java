package dev.mqttdq.config.value;

import dev.mqttdq.message.Labelled;
import dev.mqttdq.message.Printable;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The validity period of a certificate that a connection depends on.
 *
 * @param section the configuration key of the broker or SSL bundle that uses it
 */
public record CertificateExpiry(String section, Role role, String subject, Instant notBefore, Instant notAfter) {

    private static final Duration NOTICE = Duration.ofDays(30);

    /** Whose certificate it is. */
    public enum Role implements Labelled {
        OWN("the certificate", "renew it"),
        CA("the CA certificate", "install its successor"),
        SERVER("the server's certificate", "have the broker's operator renew it");

        private final String displayName;
        private final String advice;

        Role(String displayName, String advice) {
            this.displayName = displayName;
            this.advice = advice;
        }
    }

    public static CertificateExpiry of(String section, Role role, X509Certificate certificate) {
        return new CertificateExpiry(
                section,
                role,
                Printable.of(certificate.getSubjectX500Principal().getName()),
                certificate.getNotBefore().toInstant(),
                certificate.getNotAfter().toInstant());
    }

    /**
     * Whether the expiry is near enough for a warning: within 30 days, and also in the last quarter of the validity
     * period. The second condition is for short-lived certificates, which are renewed late.
     */
    public boolean isNear(Instant now) {
        Duration quarter = Duration.between(notBefore, notAfter).dividedBy(4);
        return now.isAfter(notAfter.minus(quarter.compareTo(NOTICE) < 0 ? quarter : NOTICE));
    }

    public String warning(Instant now) {
        return "%s: %s '%s' %s at %s; %s"
                .formatted(
                        DisplayKeys.shorten(section),
                        role.displayName,
                        subject,
                        now.isAfter(notAfter) ? "expired" : "expires",
                        notAfter.truncatedTo(ChronoUnit.SECONDS),
                        role.advice);
    }
}
