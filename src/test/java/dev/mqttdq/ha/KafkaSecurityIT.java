package dev.mqttdq.ha;

import static dev.mqttdq.ha.Site.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.ha.Site.Instance;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** TLS, SASL, and the ACLs that the manual lists. */
@Tag("system")
class KafkaSecurityIT {
    private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";

    @Test
    void eachMissingPermissionIsNamedAndWorkBeginsOnceAllAreGranted(@TempDir Path directory) throws IOException {
        CertificateAuthority authority = CertificateAuthority.create(directory, "kafka");
        KeyPairFiles server = authority.issue(CertificateAuthority.KeyFormat.PKCS8, "127.0.0.1");
        Path keyStore = Files.writeString(
                directory.resolve("server.pem"),
                Files.readString(server.key()) + Files.readString(server.certificate()));
        try (KafkaCluster kafka = KafkaCluster.of(
                        1,
                        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:SASL_SSL",
                        "ssl.keystore.type=PEM",
                        "ssl.keystore.location=" + keyStore,
                        "sasl.enabled.mechanisms=PLAIN",
                        "listener.name.proxied.plain.sasl.jaas.config=" + LOGIN + "user_dq=\"right-password\";",
                        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                        "super.users=User:ANONYMOUS");
                Site site = new Site(kafka, "secure", directory, 3, Site.bridge("a", "a", "queue.sync = os"));
                Subscriber subscriber = Subscriber.to(site.remote, "a")) {
            Instance good = start(site.instances.get(0), kafka, authority, "right-password");
            Instance wrongPassword = start(site.instances.get(1), kafka, authority, "wrong-password");
            Instance wrongAuthority = start(
                    site.instances.get(2), kafka, CertificateAuthority.create(directory, "other"), "right-password");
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

    private static Instance start(
            Instance instance, KafkaCluster kafka, CertificateAuthority trusted, String password) {
        instance.builder
                .property("mqtt-dq.engine.kafka.bootstrap_servers", kafka.proxiedServers())
                .property("mqtt-dq.engine.kafka.ssl.bundle", "kafka")
                .property(
                        "spring.ssl.bundle.pem.kafka.truststore.certificate",
                        trusted.certificate().toString())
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
