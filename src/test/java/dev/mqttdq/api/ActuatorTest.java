package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalManagementPort;
import org.springframework.boot.test.web.server.LocalServerPort;

@ApiTest
class ActuatorTest {

    @Autowired
    private FakeQueues queues;

    @LocalServerPort
    private int port;

    @LocalManagementPort
    private int managementPort;

    @Test
    void showsAndPausesQueues() throws Exception {
        queues.startAnew();
        queues.create(FakeQueues.queue("orders", "orders/#"));

        assertThat(get("queues").body()).contains("\"topic_filter\":\"orders/#\"", "\"paused\":false", "\"messages\":");
        assertThat(post("queues/orders", "{\"action\":\"pause\"}")).isEqualTo(204);

        assertThat(get("queues/orders").body()).contains("\"paused\":true");
        assertThat(new Http(port).get(PluginApi.BASE + "/audit").body()).contains("POST /actuator/queues/orders pause");
        assertThat(post("queues/orders", "{\"action\":\"resume\"}")).isEqualTo(204);
        assertThat(get("queues/orders").body()).contains("\"paused\":false");
        assertThat(post("queues/orders", "{\"action\":\"delete\"}")).isEqualTo(400);
        assertThat(post("queues/nobody", "{\"action\":\"pause\"}")).isEqualTo(404);
        assertThat(get("queues/nobody").statusCode()).isEqualTo(404);
    }

    @Test
    void changesALogLevel() throws Exception {
        String logger = ActuatorTest.class.getName();

        assertThat(post("loggers/" + logger, "{\"configuredLevel\":\"debug\"}")).isEqualTo(204);

        assertThat(LoggerFactory.getLogger(logger).isDebugEnabled()).isTrue();
    }

    @Test
    void showsMeters() throws Exception {
        assertThat(get("metrics").body()).contains("mqtt_dq_api_refused_logins");
        assertThat(get("metrics/mqtt_dq_api_refused_logins").body()).contains("measurements");
        assertThat(get("metrics").body()).contains("emqx_bridge_mqtt_dq_uptime_seconds");
        assertThat(get("metrics/emqx_bridge_mqtt_dq_uptime_seconds").body()).contains("\"statistic\":\"VALUE\"");
    }

    private HttpResponse<String> get(String path) throws Exception {
        return new Http(managementPort).get("/actuator/" + path);
    }

    private int post(String path, String body) throws Exception {
        return new Http(managementPort)
                .send("POST", "/actuator/" + path, body, "Content-Type", "application/json")
                .statusCode();
    }
}
