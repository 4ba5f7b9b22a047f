package dev.mqttdq.listener.transport;

import java.net.Socket;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/** Leaves the verification of clients to the JDK, and adds the certificate's name and a reason to its failures. */
final class ClientTrustManager extends X509ExtendedTrustManager {

    /** The extended key usages clientAuth and anyExtendedKeyUsage (RFC 5280 section 4.2.1.12). */
    private static final List<String> CLIENT_USAGES = List.of("1.3.6.1.5.5.7.3.2", "2.5.29.37.0");

    private final X509ExtendedTrustManager verifier;

    ClientTrustManager(X509ExtendedTrustManager verifier) {
        this.verifier = verifier;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        try {
            verifier.checkClientTrusted(chain, authType, engine);
        } catch (CertificateException e) {
            ClientCertificates.requireValidity(chain[0]);
            throw new RefusedCertificateException(chain[0], reason(chain[0], e));
        }
    }

    private static String reason(X509Certificate certificate, CertificateException failure)
            throws CertificateException {
        if (failure.getCause() instanceof CertPathValidatorException invalid) {
            if (invalid.getReason() == BasicReason.EXPIRED || invalid.getReason() == BasicReason.NOT_YET_VALID) {
                return "has a CA certificate that has expired or is not valid yet; renew that, or correct the clock";
            }
            if (invalid.getReason() == BasicReason.ALGORITHM_CONSTRAINED) {
                return "has a key or signature that is too weak; reissue it";
            }
        }
        List<String> usages = certificate.getExtendedKeyUsage();
        return usages != null && usages.stream().noneMatch(CLIENT_USAGES::contains)
                ? "is not for client authentication; reissue it with extendedKeyUsage=clientAuth"
                : "was not issued for client authentication by a CA in ssl.cacertfile";
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return verifier.getAcceptedIssuers();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        verifier.checkClientTrusted(chain, authType, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        verifier.checkClientTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        verifier.checkServerTrusted(chain, authType, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        verifier.checkServerTrusted(chain, authType, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        verifier.checkServerTrusted(chain, authType);
    }
}
