package dev.mqttdq.cli.support;

import dev.mqttdq.config.RegularFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The certificates that a command trusts instead of Java's CAs. If the server presents exactly one of them, the host
 * name is not checked, because few certificates name localhost. This class uses only the JDK, since the commands' class
 * path lacks Spring.
 */
final class ServiceTrust extends X509ExtendedTrustManager {

    private final List<Certificate> certificates;
    private final X509ExtendedTrustManager standard;

    private ServiceTrust(List<Certificate> certificates) throws GeneralSecurityException, IOException {
        this.certificates = certificates;
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (Certificate certificate : certificates) {
            store.setCertificateEntry(Integer.toString(store.size()), certificate);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        standard = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    /** @throws CommandFailure if the file is unreadable or has no certificate */
    static SSLContext load(String file) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {new ServiceTrust(read(Path.of(file)))}, null);
            return context;
        } catch (IOException | GeneralSecurityException | InvalidPathException e) {
            String cause = e instanceof AccessDeniedException ? file + ": permission denied" : e.getMessage();
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "Cannot load the certificate to trust (" + cause + "). Pass a PEM file with --cacert.",
                    e);
        }
    }

    private static List<Certificate> read(Path file) throws IOException, CertificateException {
        byte[] pem = RegularFile.text(file).strip().getBytes(StandardCharsets.UTF_8);
        String problem = file + " contains no PEM certificate, or also a private key";
        List<Certificate> certificates;
        try {
            certificates = List.copyOf(
                    CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(pem)));
        } catch (CertificateException e) {
            throw new CertificateException(problem, e);
        }
        if (certificates.isEmpty()) {
            throw new CertificateException(problem);
        }
        return certificates;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        if (!certificates.contains(chain[0])) {
            standard.checkServerTrusted(chain, authType, socket);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        if (!certificates.contains(chain[0])) {
            standard.checkServerTrusted(chain, authType, engine);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        standard.checkServerTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw new CertificateException("A command accepts no connections");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return standard.getAcceptedIssuers();
    }
}
