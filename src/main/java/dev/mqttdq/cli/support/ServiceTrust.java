package dev.mqttdq.cli.support;

import dev.mqttdq.config.RegularFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * The certificates that a command trusts instead of Java's CAs. The service's own certificate identifies it under any
 * host name, because few certificates name localhost. Uses only the JDK, since the commands' class path lacks Spring.
 */
record ServiceTrust(List<Certificate> certificates, SSLSocketFactory sockets) {

    private static final Pattern BLOCK = Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*+-----END CERTIFICATE-----");

    /** @throws CommandFailure if the file is unreadable or has no certificate */
    static ServiceTrust load(String file) {
        try {
            List<Certificate> certificates = read(Path.of(file));
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (Certificate certificate : certificates) {
                store.setCertificateEntry(Integer.toString(store.size()), certificate);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return new ServiceTrust(certificates, context.getSocketFactory());
        } catch (IOException | GeneralSecurityException | InvalidPathException e) {
            String cause = e instanceof AccessDeniedException ? file + ": permission denied" : e.getMessage();
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "Cannot load the certificate to trust (" + cause + "). Pass a PEM file with --cacert.",
                    e);
        }
    }

    private static List<Certificate> read(Path file) throws IOException, CertificateException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<Certificate> certificates = new ArrayList<>();
        Matcher block = BLOCK.matcher(new String(RegularFile.read(file), StandardCharsets.ISO_8859_1));
        while (block.find()) {
            byte[] pem = block.group().getBytes(StandardCharsets.ISO_8859_1);
            certificates.add(factory.generateCertificate(new ByteArrayInputStream(pem)));
        }
        if (certificates.isEmpty()) {
            throw new CertificateException(file + " contains no PEM certificate");
        }
        return certificates;
    }

    void applyTo(HttpsURLConnection https) {
        https.setSSLSocketFactory(sockets);
        // Java calls this only for a valid chain that does not name the host.
        https.setHostnameVerifier((host, session) -> isPinned(session));
    }

    private boolean isPinned(SSLSession session) {
        try {
            return certificates.contains(session.getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException e) {
            return false;
        }
    }
}
