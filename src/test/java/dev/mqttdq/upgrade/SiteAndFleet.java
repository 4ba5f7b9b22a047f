package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TestBroker;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import tools.jackson.databind.JsonNode;

/** The stored state of a headquarters with {@code defaults = v2}: its site ID and its table of sites. */
final class SiteAndFleet {

    private static final String REPORT = """
            {"node":"plant-7","state":"online","version":"0.4.0","time":"2026-01-15T10:00:00Z","bridges":[
            {"name":"up","status":"ok","waiting":42,"disk_bytes":2,"oldest_age_ms":3,"publish":4,"drop":5,"dead_letters":6}]}
            """;

    private SiteAndFleet() {}

    static ServiceProcess.Builder service(String name, Path data, TestBroker local, TestBroker cloud) {
        return ServiceProcess.builder(name, data)
                .property("mqtt-dq.node-name", "headquarters")
                .config("""
                defaults = v2
                local.server = "%s"
                remotes.cloud.server = "%s"
                bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
                fleet { source = cloud, topic = "mqtt-dq/+" }
                """.formatted(local.address(), cloud.address()));
    }

    static void fill(ServiceProcess service, TestBroker cloud) {
        service.status().awaitOk("up");
        try (Publisher site = Publisher.to(cloud)) {
            site.publish("mqtt-dq/plant-7", REPORT.getBytes(StandardCharsets.UTF_8), 1, true, new MqttProperties());
            await().until(() -> !service.json("/fleet").path("sites").isEmpty());
        }
    }

    /** Gives a new broker the session that the bridge had at the recorded one. */
    static void createSession(TestBroker local, String clientId) {
        try (WireClient client = WireClient.connected(
                local.port(),
                connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                        .clientId(clientId)
                        .cleanSession(false))) {
            client.subscribe("a/#");
        }
    }

    /** @param cloud a new broker, so that the site can only come from the stored table */
    static void verify(ServiceProcess service, Mosquitto cloud, String siteId) {
        service.status().awaitOk("up");
        await().untilAsserted(() -> assertThat(cloud.log()).contains(" as dq-" + siteId + "-up-0 "));

        JsonNode sites = await().until(() -> service.json("/fleet").path("sites"), found -> !found.isEmpty());
        assertThat(sites).hasSize(1);
        assertThat(sites.at("/0/name").asString()).isEqualTo("plant-7");
        assertThat(sites.at("/0/waiting").asLong()).isEqualTo(42);
        assertThat(sites.at("/0/dead_letters").asLong()).isEqualTo(6);
    }
}
