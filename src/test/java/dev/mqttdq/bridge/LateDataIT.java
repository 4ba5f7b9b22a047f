package dev.mqttdq.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.IntStream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** What arrives late has the right time, topic and retained state, between two mosquitto brokers. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class LateDataIT {

    private static final int DOORS = 10;

    private final Mosquitto local = Mosquitto.started();
    private final Mosquitto cloud = Mosquitto.started();
    private final TcpProxy link = TcpProxy.to(cloud);
    private final Publisher device = Publisher.to(local);

    @TempDir
    Path directory;

    private ServiceProcess.Builder builder;

    @AfterEach
    void close() {
        device.close();
        link.close();
        cloud.close();
        local.close();
    }

    @Test
    @Tag("ci")
    void aBacklogKeepsItsTimesAcrossAKill() {
        String settings = "proto_ver = v4, arrival_field = time";
        Instant first;
        Instant last;
        try (ServiceProcess service = start(settings)) {
            interrupt();
            first = Instant.now().truncatedTo(ChronoUnit.MILLIS);
            IntStream.range(0, 100).forEach(index -> publish("plant/temp", "{\"n\":" + index + ",\"t\":21.50}", false));
            service.status().await("up", stats -> stats.enqueue() == 100);
            // Each message of the burst gets its own millisecond, so the last can be this far ahead.
            last = Instant.now().plusMillis(99);
            service.kill();
        }
        link.accept();

        try (Subscriber receiver = Subscriber.to(cloud, "#");
                ServiceProcess service = builder.start().awaitReady()) {
            List<Arrival> arrivals = receiver.awaitSize(100).arrivals().subList(0, 100);

            assertThat(arrivals).allMatch(arrival -> arrival.text().endsWith(",\"t\":21.50}"));
            assertThat(arrivals.stream().map(LateDataIT::timeOf))
                    .isSorted()
                    .allSatisfy(time -> assertThat(time).isBetween(first, last));
            edit(service, settings + ", arrival_wrap = values");
            assertThat(Commands.run(service, "verify", "up", "plant/probe")).containsIgnoringCase("verified");
            assertThat(receiver.log().arrivals("plant/probe")).isNotEmpty().allMatch(probe -> timeOf(probe) != null);
        }
    }

    @Test
    void whatTheBrokerHeldDuringARestartGetsDistinctTimes() {
        try (ServiceProcess service = start("arrival_field = time")) {
            service.terminate();
        }
        IntStream.range(0, 500).forEach(index -> publish("plant/temp", "{\"n\":" + index + "}", false));
        device.awaitAcknowledged();

        try (Subscriber receiver = Subscriber.to(cloud, "#");
                ServiceProcess service = builder.start().awaitReady()) {
            assertThat(receiver.awaitSize(500).arrivals().stream().map(LateDataIT::timeOf))
                    .as(service::log)
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void verifyRecognizesWrappedMessagesInBatches() {
        try (ServiceProcess service =
                start("batch.topic = batches, batch.receipts = false, arrival_field = time, arrival_wrap = values")) {
            JsonNode result = service.status().post("/bridges/up/verify?topic=plant/probe", "");

            assertThat(result.path("outcome").asString()).as("%s", result).isEqualTo("verified");
        }
    }

    @Test
    @Tag("ci")
    void aWrongTemplateIsForecastAndLosesNothing() {
        String right = "queue.dead_letter_bytes = 1MB";
        String wrong = right + ", remote_topic = \"devices/${topic.4}\"";
        try (ServiceProcess service = start(right);
                Subscriber receiver = Subscriber.to(cloud, "#")) {
            interrupt();
            device.payloadBytes(1_000).publishEach(1_000, 1, "plant/a/temp", "plant/b/temp");
            service.status().await("up", stats -> stats.queued() == 2_000);
            String forecast = service.queues()
                    .send("PUT", "/plugin_api/emqx_bridge_mqtt_dq/config?dry_run=true", configuration(wrong))
                    .body();

            edit(service, wrong);
            link.accept();
            await().until(() -> service.bridge("up").toString().matches(".*(stay queued|oldest).*no level 4.*")
                    || service.status().bridge("up").queued() == 0);
            edit(service, right);
            service.status().post("/bridges/up/messages/resend?topic=%23", "");

            assertThat(receiver.awaitDistinct(2_000).distinct()).isEqualTo(2_000);
            assertThat(forecast).contains("leaves no valid topic for about 2000 of its 2000 queued messages");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"remote_retain = \"${retain}\"", "remote_retain = true", "topic_interval_ms = 2000"})
    void aResentDeadLetterKeepsItsRetainFlagOnlyIfItIsTheNewest(String settings) {
        boolean retain = !settings.equals("remote_retain = true");
        try (ServiceProcess service = start(settings + ", remote_topic = \"${topic.4}\"");
                Subscriber receiver = Subscriber.to(cloud, "#")) {
            publishDoors(DOORS + 1, "open", retain);
            await().until(() -> service.bridge("up").path("dead_letters").asInt() == DOORS + 1);
            edit(service, settings);
            publishDoors(DOORS, "ajar", retain);
            receiver.awaitSize(DOORS);
            // With a topic interval, these still wait when the dead letters follow.
            publishDoors(DOORS, "closed", retain);
            service.status().await("up", stats -> stats.enqueue() == 3 * DOORS + 1);

            service.status().post("/bridges/up/messages/resend?topic=%23", "");

            service.status().awaitClosed("up");
            try (Subscriber late = Subscriber.to(cloud, "plant/#")) {
                assertThat(late.awaitSize(DOORS + 1).arrivals())
                        .allSatisfy(state -> assertThat(state.text())
                                .as(state.topic())
                                .isEqualTo(state.topic().endsWith("/" + DOORS) ? "open" : "closed"));
            }
            receiver.awaitSize(3 * DOORS + 1);
        }
    }

    @Test
    void anEditedPrefixGetsTheRetainedStates() {
        publishDoors(DOORS, "open", true);
        try (Subscriber before = Subscriber.to(cloud, "plant/#");
                Subscriber after = Subscriber.to(cloud, "site7/#");
                ServiceProcess service = start("restore_retained = true")) {
            before.awaitSize(DOORS);

            edit(service, "restore_retained = true, remote_topic = \"site7/${topic}\"");

            assertThat(after.awaitSize(DOORS).arrivals())
                    .extracting(Arrival::text)
                    .containsOnly("open");
        }
    }

    private String configuration(String settings) {
        return """
                local.server = "%s"
                remotes.cloud { server = "%s", max_reconnect_delay_s = 1 }
                bridges.up { remote = cloud, filter_topic = "plant/#", remote_topic = "${topic}" }
                bridges.up { %s }
                """.formatted(local.address(), link.address(), settings);
    }

    private ServiceProcess start(String settings) {
        builder = ServiceProcess.builder("late-data-" + local.port(), directory.resolve("data"))
                .config(configuration(settings));
        ServiceProcess service = builder.start().awaitReady();
        service.status().awaitOk("up");
        return service;
    }

    private void edit(ServiceProcess service, String settings) {
        int logged = service.log().length();
        builder.config(configuration(settings));
        await().until(() -> service.log().substring(logged).contains("up: applied the new settings"));
    }

    private void interrupt() {
        link.refuse();
        link.cut();
    }

    private void publishDoors(int count, String state, boolean retain) {
        IntStream.range(0, count).forEach(door -> publish("plant/door/" + door, state, retain));
        device.awaitAcknowledged();
    }

    private void publish(String topic, String payload, boolean retain) {
        device.publish(topic, payload.getBytes(UTF_8), 1, retain, new MqttProperties());
    }

    private static Instant timeOf(Arrival arrival) {
        return Instant.parse(
                JsonMapper.shared().readTree(arrival.payload()).required("time").asString());
    }
}
