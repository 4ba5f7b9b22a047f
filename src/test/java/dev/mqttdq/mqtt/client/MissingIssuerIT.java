package dev.mqttdq.mqtt.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.settings.SslSettings.Verify;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.TestSessions;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RequiresPrograms;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a connection reports if the server's certificates lead to no trusted CA. */
@RequiresPrograms("mosquitto")
class MissingIssuerIT {

    private CertificateAuthority root;

    @BeforeEach
    void create(@TempDir Path directory) {
        root = CertificateAuthority.create(directory, "root");
    }

    @Test
    void namesTheIntermediateCertificateThatTheServerOmits() throws Exception {
        RemoteException failure = failureAt(root.intermediate("issuing-ca").issue("127.0.0.1"));

        assertThat(failure)
                .hasMessageContainingAll("'CN=issuing-ca'", "add its certificate to the server's certificate file")
                .matches(RemoteException::isUntrustedCertificate);
    }

    @Test
    void suggestsNoIntermediateForASelfSignedCertificate() throws Exception {
        RemoteException failure = failureAt(root.selfSigned("127.0.0.1"));

        assertThat(failure).hasMessageContaining("self-signed").hasMessageNotContaining("intermediate");
    }

    private RemoteException failureAt(KeyPairFiles server) throws Exception {
        SslSettings ssl =
                new SslSettings(true, Verify.VERIFY_PEER, null, root.certificate(), null, null, null, null, null);
        CompletableFuture<RemoteException> failure = new CompletableFuture<>();
        try (Mosquitto broker = Mosquitto.builder().tls(server).build();
                Network network = new Network()) {
            broker.start();
            network.nextIoThread()
                    .publisher(
                            TestSessions.at(broker.tlsPort(), ssl, ProtocolVersion.V5, 0), new ConnectionListener<>() {
                                @Override
                                public void connected(PublishingConnection connection, Connack connack) {
                                    failure.completeExceptionally(new AssertionError("the server was trusted"));
                                }

                                @Override
                                public void disconnected(RemoteException reason) {
                                    failure.complete(reason);
                                }
                            })
                    .connect();
            return failure.get(30, TimeUnit.SECONDS);
        }
    }
}
