package dev.mqttdq.mqtt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.extension.sdk.api.ExtensionMain;
import com.hivemq.extension.sdk.api.auth.EnhancedAuthenticator;
import com.hivemq.extension.sdk.api.auth.parameter.EnhancedAuthConnectInput;
import com.hivemq.extension.sdk.api.auth.parameter.EnhancedAuthInput;
import com.hivemq.extension.sdk.api.auth.parameter.EnhancedAuthOutput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartOutput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopOutput;
import com.hivemq.extension.sdk.api.services.Services;
import dev.mqttdq.testkit.EmbeddedBroker;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One HiveMQ with an enhanced authenticator is the local broker and every remote. */
class TokenLoginIT {

    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final List<String> BRIDGES = List.of("own", "pooled", "device-up", "device-down");

    private final TokenAuthenticator authenticator = new TokenAuthenticator();

    @TempDir
    private Path directory;

    @Test
    @Tag("slow")
    void everyConnectionRenewsItsTokenWithoutReconnecting() throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "valid-1\n");
        try (EmbeddedBroker broker = EmbeddedBroker.startedWith(authenticator);
                Subscriber subscriber = Subscriber.to(broker, "out/#");
                Publisher publisher = Publisher.to(broker);
                ServiceProcess service = start(broker, file)) {
            BRIDGES.forEach(service.status()::awaitOk);
            await().atMost(PATIENCE)
                    .until(() -> authenticator.tokens.keySet().stream().anyMatch(id -> id.contains("status-")));
            int connects = authenticator.connects.get();

            Files.writeString(file, "valid-2");
            await().atMost(PATIENCE).until(() -> {
                BRIDGES.forEach(bridge -> publisher.publish("in/" + bridge, 1));
                return authenticator.tokens.values().stream().allMatch("valid-2"::equals);
            });

            assertThat(publisher.awaitAcknowledged()).isZero();
            int sent = publisher.acknowledgedCount();
            assertThat(subscriber.awaitDistinct(sent).duplicates()).isZero();
            assertThat(authenticator.connects).hasValue(connects);
            assertThat(service.status()
                            .post("/bridges/own/verify?topic=in/own&timeout_s=45", "")
                            .path("outcome")
                            .asString())
                    .isEqualTo("verified");

            Files.writeString(file, "forged");
            service.status()
                    .await("own", stats -> String.valueOf(stats.reason()).matches("(?is).*not authorized.*"));
            BRIDGES.forEach(bridge -> publisher.publishEach(10, 1, "in/" + bridge));
            assertThat(publisher.awaitAcknowledged()).isZero();
            Files.writeString(file, "valid-3");

            await().atMost(PATIENCE)
                    .untilAsserted(() -> BRIDGES.forEach(
                            bridge -> assertThat(subscriber.log().firstArrivals("out/in/" + bridge))
                                    .containsAll(publisher.acknowledged().get("in/" + bridge))));
        }
    }

    private ServiceProcess start(EmbeddedBroker broker, Path token) {
        return ServiceProcess.builder("token-login", directory.resolve("data"))
                .config("""
                        local {
                          server = "%s", auth_method = K8S-SAT, auth_data_file = "%s"
                          clientid_prefix = dq-local-, max_reconnect_delay_s = 1
                        }
                        remotes.own = ${local} { clientid_prefix = dq-own- }
                        remotes.pooled = ${local} { clientid_prefix = dq-pooled-, connections = 1 }
                        remotes.device = ${local} { clientid = dq-device }
                        bridges {
                          own { remote = own, filter_topic = "in/own", connect_on_demand = false }
                          pooled { remote = pooled, filter_topic = "in/pooled" }
                          device-up { remote = device, filter_topic = "in/device-up" }
                          device-down { source = device, remote = local, filter_topic = "in/device-down" }
                        }
                        notify.at = [own]
                        """.formatted(broker.address(), token)
                        + String.join(
                                "",
                                BRIDGES.stream()
                                        .map(name -> "bridges." + name + ".remote_topic = \"out/${topic}\"\n")
                                        .toList()))
                .start()
                .awaitReady();
    }

    /** Requires a valid token from the service's clients, and lets the test's own clients pass. */
    private static final class TokenAuthenticator implements ExtensionMain, EnhancedAuthenticator {

        /** The last accepted token, by client ID. */
        final Map<String, String> tokens = new ConcurrentHashMap<>();

        final AtomicInteger connects = new AtomicInteger();

        @Override
        public void extensionStart(ExtensionStartInput input, ExtensionStartOutput output) {
            Services.securityRegistry().setEnhancedAuthenticatorProvider(client -> this);
        }

        @Override
        public void extensionStop(ExtensionStopInput input, ExtensionStopOutput output) {}

        @Override
        public void onConnect(EnhancedAuthConnectInput input, EnhancedAuthOutput output) {
            if (!input.getConnectPacket().getClientId().startsWith("dq-")) {
                output.authenticateSuccessfully();
                return;
            }
            connects.incrementAndGet();
            decide(
                    input.getConnectPacket().getClientId(),
                    input.getConnectPacket().getAuthenticationMethod().orElse(""),
                    input.getConnectPacket().getAuthenticationData(),
                    output);
        }

        @Override
        public void onAuth(EnhancedAuthInput input, EnhancedAuthOutput output) {
            decide(
                    input.getClientInformation().getClientId(),
                    input.getAuthPacket().getAuthenticationMethod(),
                    input.getAuthPacket().getAuthenticationData(),
                    output);
        }

        private void decide(String clientId, String method, Optional<ByteBuffer> data, EnhancedAuthOutput output) {
            String token = data.map(
                            bytes -> StandardCharsets.UTF_8.decode(bytes).toString())
                    .orElse("");
            if (method.equals("K8S-SAT") && token.matches("valid-\\d")) {
                tokens.put(clientId, token);
                output.authenticateSuccessfully();
            } else {
                output.failAuthentication();
            }
        }
    }
}
