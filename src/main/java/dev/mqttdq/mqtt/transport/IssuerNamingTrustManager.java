package dev.mqttdq.mqtt.transport;

import dev.mqttdq.message.Printable;
import java.net.Socket;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.springframework.core.NestedExceptionUtils;

/**
 * Delegates every decision to another trust manager. If that finds no path from a server to a trusted CA, this one adds
 * the missing issuer and the remedy to the error, because Java's own error names no certificate.
 */
final class IssuerNamingTrustManager extends X509ExtendedTrustManager {

    private interface Check {
        void run() throws CertificateException;
    }

    private final X509ExtendedTrustManager delegate;

    IssuerNamingTrustManager(X509ExtendedTrustManager delegate) {
        this.delegate = delegate;
    }

    private static void explain(X509Certificate[] chain, Check check) throws CertificateException {
        try {
            check.run();
        } catch (CertificateException e) {
            if (NestedExceptionUtils.getMostSpecificCause(e) instanceof CertPathBuilderException noPath) {
                // The status shows the deepest cause, and classifies the failure by its type.
                String message = noPath.getMessage() + ": " + describe(chain);
                throw new CertificateException(message, new CertPathBuilderException(message));
            }
            throw e;
        }
    }

    /**
     * Names the issuer at the top of the chain, and the remedy. It follows the issuers from the server's certificate,
     * because a server may send its certificates in any order, and may send its root without the intermediate.
     */
    private static String describe(X509Certificate[] chain) {
        X509Certificate top = chain[0];
        for (int step = 1; step < chain.length; step++) {
            X500Principal wanted = top.getIssuerX500Principal();
            top = Arrays.stream(chain)
                    .filter(certificate -> certificate.getSubjectX500Principal().equals(wanted))
                    .findFirst()
                    .orElse(top);
        }
        X500Principal issuer = top.getIssuerX500Principal();
        String name = "'" + Printable.of(issuer.getName()) + "'";
        if (issuer.equals(top.getSubjectX500Principal())) {
            return "the server's chain ends in the self-signed certificate " + name
                    + "; if you trust it, add it to ssl.cacertfile";
        }
        return "the issuer " + name + " is not trusted, and the server did not send its certificate; if it is an"
                + " intermediate CA, add its certificate to the server's certificate file, otherwise to ssl.cacertfile";
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        explain(chain, () -> delegate.checkServerTrusted(chain, authType));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        explain(chain, () -> delegate.checkServerTrusted(chain, authType, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        explain(chain, () -> delegate.checkServerTrusted(chain, authType, engine));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        delegate.checkClientTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        delegate.checkClientTrusted(chain, authType, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        delegate.checkClientTrusted(chain, authType, engine);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return delegate.getAcceptedIssuers();
    }
}
