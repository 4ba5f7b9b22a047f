package dev.mqttdq.store.kafka.client;

import java.security.KeyStore;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.apache.kafka.common.security.auth.SslEngineFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

/**
 * Lets Kafka clients use a Spring SSL bundle. The bundle is looked up for each connection, so rotated certificates
 * apply.
 */
public final class BundleSslEngineFactory implements SslEngineFactory {
    static final String BUNDLE = "mqtt-dq.ssl.bundle";

    private Map<String, ?> properties = Map.of();

    @Override
    public void configure(Map<String, ?> clientProperties) {
        properties = clientProperties;
    }

    @Override
    public SSLEngine createClientSslEngine(String host, int port, String endpointIdentification) {
        SslBundle bundle = (SslBundle) ((Supplier<?>) Objects.requireNonNull(properties.get(BUNDLE))).get();
        SSLEngine engine = bundle.createSslContext().createSSLEngine(host, port);
        engine.setUseClientMode(true);
        SSLParameters parameters = new SSLParameters(
                bundle.getOptions().getCiphers(), bundle.getOptions().getEnabledProtocols());
        parameters.setEndpointIdentificationAlgorithm(endpointIdentification);
        engine.setSSLParameters(parameters);
        return engine;
    }

    @Override
    public SSLEngine createServerSslEngine(String host, int port) {
        throw new UnsupportedOperationException("for Kafka clients only");
    }

    @Override
    public boolean shouldBeRebuilt(Map<String, Object> next) {
        return false;
    }

    @Override
    public Set<String> reconfigurableConfigs() {
        return Set.of();
    }

    @Override
    public @Nullable KeyStore keystore() {
        return null;
    }

    @Override
    public @Nullable KeyStore truststore() {
        return null;
    }

    @Override
    public void close() {}
}
