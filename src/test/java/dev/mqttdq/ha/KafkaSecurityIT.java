package dev.mqttdq.ha;

import static dev.mqttdq.ha.Site.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.deployment.ChartPod;
import dev.mqttdq.ha.Site.Instance;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** TLS with client certificates, SASL, login plugins, and the ACLs that the manual lists. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("kafka")
class KafkaSecurityIT {
    private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    private static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required";

    private CertificateAuthority authority;
    private KeyPairFiles client;
    private KafkaCluster kafka;

    @BeforeAll
    void startKafka(@TempDir Path directory) throws IOException {
        authority = CertificateAuthority.create(directory, "kafka");
        client = authority.issue(CertificateAuthority.KeyFormat.PKCS8, "client");
        KeyPairFiles server = authority.issue(CertificateAuthority.KeyFormat.PKCS8, "127.0.0.1");
        Path keyStore = Files.writeString(
                directory.resolve("server.pem"),
                Files.readString(server.key()) + Files.readString(server.certificate()));
        kafka = KafkaCluster.of(
                1,
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:SASL_SSL",
                "ssl.keystore.type=PEM",
                "ssl.keystore.location=" + keyStore,
                "ssl.truststore.type=PEM",
                "ssl.truststore.location=" + authority.certificate(),
                "listener.name.proxied.ssl.client.auth=required",
                "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512",
                "listener.name.proxied.plain.sasl.jaas.config=" + LOGIN
                        + "user_dq=\"right-password\" user_plugin=\"token\";",
                "listener.name.proxied.scram-sha-512.sasl.jaas.config=" + SCRAM + ";",
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:ANONYMOUS;User:chart;User:plugin");
    }

    @AfterAll
    void stopKafka() {
        if (kafka != null) {
            kafka.close();
        }
    }

    @Test
    void theChartConnectsWithTheSecretsOfAStrimziUser(@TempDir Path directory) throws IOException {
        KafkaCluster.get(kafka.admin()
                .alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                        "chart", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096), "secret")))
                .all());

        assertChartDelivers(
                "strimzi", "sasl: {secretName: user}", SCRAM + " username=\"chart\" password=\"secret\";", directory);
    }

    @Test
    void aLoginPluginIsLoadedFromItsDirectory(@TempDir Path directory) throws IOException {
        assertChartDelivers(
                "plugin",
                "sasl: {secretName: user, mechanism: PLAIN}, pluginDir: '%s', properties: {sasl.client.callback.handler.class: %s}"
                        .formatted(LoginPlugin.build(directory, "plugin", "token"), LoginPlugin.HANDLER),
                LoginPlugin.MODULE + " required;",
                directory);
    }

    private void assertChartDelivers(String deployment, String values, String jaas, Path directory) throws IOException {
        ServiceProcess.Builder builder =
                ServiceProcess.builder(deployment, directory.resolve("data")).packaged();
        ChartPod.configure(
                builder,
                """
                secrets: {login: login}
                engine:
                  type: kafka
                  name: %s
                  diskBacklog: none
                  kafka: {bootstrapServers: ["%s"], replicationFactor: 1, topicSettings: {segment.bytes: 52428800}, %s,
                    tls: {caSecretName: ca, clientSecretName: user, clientCertificateKey: user.crt, clientPrivateKeyKey: user.key}}
                """.formatted(deployment, kafka.proxiedServers(), values),
                Map.of(
                        "ca/ca.crt", Files.readString(authority.certificate()),
                        "user/user.crt", Files.readString(client.certificate()),
                        "user/user.key", Files.readString(client.key()),
                        "user/sasl.jaas.config", jaas),
                directory);
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Subscriber subscriber = Subscriber.to(remote, "a");
                ServiceProcess service = builder.config("local.server = \"%s\"\nremotes.far.server = \"%s\"\n"
                                        .formatted(local.address(), remote.address())
                                + Site.bridge("a", "a", ""))
                        .start()) {
            service.awaitReady().status().awaitOk("a");
            Publisher.publishAll(local, 50, 1, "a");
            assertThat(subscriber.awaitDistinct(50).outOfOrder()).isEmpty();
            assertThat(kafka.setting(deployment + ".catalog", "segment.bytes")).isEqualTo("52428800");
        }
    }

    @Test
    void eachMissingPermissionIsNamedAndWorkBeginsOnceAllAreGranted(@TempDir Path directory) {
        try (Site site = new Site(kafka, "secure", directory, 3, Site.bridge("a", "a", "queue.sync = os"));
                Subscriber subscriber = Subscriber.to(site.remote, "a")) {
            Instance good = start(site.instances.get(0), authority, "right-password");
            Instance wrongPassword = start(site.instances.get(1), authority, "wrong-password");
            Instance wrongAuthority =
                    start(site.instances.get(2), CertificateAuthority.create(directory, "other"), "right-password");
            awaitProblem(wrongPassword, "Invalid username or password");
            awaitProblem(wrongAuthority, "certification path");
            wrongPassword.process().terminate();
            wrongAuthority.process().terminate();

            awaitProblem(good, "on topics prefixed with engine.name");
            assertThat(good.process().management("/actuator/health/readiness").statusCode())
                    .isEqualTo(503);
            grant(kafka, ResourceType.TOPIC, "secure.", AclOperation.ALL);
            awaitProblem(good, "Read ACL on the group");
            grant(kafka, ResourceType.GROUP, "secure", AclOperation.READ);
            awaitProblem(good, "Write ACL on transactional IDs");
            grant(kafka, ResourceType.TRANSACTIONAL_ID, "secure.", AclOperation.WRITE);
            good.process().awaitReady().status().awaitOk("a");
            Publisher.publishAll(site.local, 50, 1, "a");
            assertThat(subscriber.awaitDistinct(50).outOfOrder()).isEmpty();
            assertThat(good.process().log()
                            + wrongPassword.process().log()
                            + good.process().get("/config").body())
                    .doesNotContain("right-password", "wrong-password");
        }
    }

    private Instance start(Instance instance, CertificateAuthority trusted, String password) {
        instance.builder
                .property("mqtt-dq.engine.kafka.bootstrap_servers", kafka.proxiedServers())
                .property("mqtt-dq.engine.kafka.ssl.bundle", "kafka")
                .property(
                        "spring.ssl.bundle.pem.kafka.truststore.certificate",
                        trusted.certificate().toString())
                .property(
                        "spring.ssl.bundle.pem.kafka.keystore.certificate",
                        client.certificate().toString())
                .property(
                        "spring.ssl.bundle.pem.kafka.keystore.private-key",
                        client.key().toString())
                .property("mqtt-dq.engine.kafka.properties.sasl.mechanism", "PLAIN")
                .env(
                        "MQTT_DQ_ENGINE_KAFKA_PROPERTIES_SASL_JAAS_CONFIG",
                        LOGIN + "username=\"dq\" password=\"" + password + "\";");
        instance.start();
        return instance;
    }

    private static void awaitProblem(Instance instance, String text) {
        eventually(() ->
                assertThat(Ports.accepts(instance.process().managementPort())).isTrue());
        eventually(() -> assertThat(instance.bridge("a").path("status_reason").asString())
                .contains(text));
    }

    private static void grant(KafkaCluster kafka, ResourceType type, String name, AclOperation operation) {
        KafkaCluster.get(kafka.admin()
                .createAcls(List.of(new AclBinding(
                        new ResourcePattern(
                                type, name, name.endsWith(".") ? PatternType.PREFIXED : PatternType.LITERAL),
                        new AccessControlEntry("User:dq", "*", operation, AclPermissionType.ALLOW))))
                .all());
    }
}
