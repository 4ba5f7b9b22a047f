package dev.mqttdq.mqtt.transport;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Presents one key of a store with several, such as an HSM. Spring applies a bundle's {@code key.alias} only to
 * servers.
 */
final class SelectedKey extends X509ExtendedKeyManager {

    private final X509ExtendedKeyManager store;
    private final String alias;

    SelectedKey(X509ExtendedKeyManager store, String alias) {
        this.store = store;
        this.alias = alias;
    }

    @Override
    public @Nullable String chooseClientAlias(
            String[] keyTypes, Principal @Nullable [] issuers, @Nullable Socket socket) {
        PrivateKey key = store.getPrivateKey(alias);
        return key != null && List.of(keyTypes).contains(key.getAlgorithm()) ? alias : null;
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
            String[] keyTypes, Principal @Nullable [] issuers, SSLEngine engine) {
        return chooseClientAlias(keyTypes, issuers, null);
    }

    @Override
    public String[] getClientAliases(String keyType, Principal @Nullable [] issuers) {
        return new String[] {alias};
    }

    @Override
    public X509Certificate[] getCertificateChain(String chosen) {
        return store.getCertificateChain(chosen);
    }

    @Override
    public PrivateKey getPrivateKey(String chosen) {
        return store.getPrivateKey(chosen);
    }

    @Override
    public String[] getServerAliases(String keyType, Principal @Nullable [] issuers) {
        return new String[0];
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal @Nullable [] issuers, Socket socket) {
        return null;
    }
}
