package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.BridgeStats;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.zip.GZIPInputStream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** One service with both ends of batched links, which meet at a second broker. */
@RequiresPrograms("mosquitto")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
@Tag("ci")
class BatchedLinkIT {

    private Mosquitto local;
    private Mosquitto cloud;
    private ServiceProcess service;

    @BeforeAll
    void start(@TempDir Path directory) {
        local = Mosquitto.started();
        cloud = Mosquitto.builder().lines("message_size_limit 5000").build();
        cloud.start();
        service = ServiceProcess.builder("batched-link", directory.resolve("data"))
                .config("""
                        local.server = "%s"
                        remotes.cloud.server = "%s"
                        bridges.up {
                          remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}"
                          batch { topic = "batches/site-1", max_delay = 100ms, receipts = true }
                        }
                        bridges.legacy {
                          remote = cloud, filter_topic = "legacy/#", remote_topic = "${topic}", proto_ver = v4, ack_timeout_s = 2
                          batch { topic = "batches/site-4", max_delay = 100ms, receipts = true }
                        }
                        bridges.unheard {
                          remote = cloud, filter_topic = "unheard/#", remote_topic = "${topic}", ack_timeout_s = 1
                          batch { topic = "nowhere/site-1", max_delay = 100ms, receipts = true }
                        }
                        bridges.sites {
                          source = cloud, remote = local, unbatch = true, exclude_topic = "batches/+/devices/private"
                          filter_topic = "batches/#", strip_prefix = "batches/", remote_topic = "hq/${topic}"
                        }
                        """.formatted(local.address(), cloud.address()))
                .inside()
                .start()
                .awaitReady();
        List.of("up", "legacy", "unheard", "sites").forEach(service.status()::awaitOk);
    }

    @AfterAll
    void stop() {
        service.close();
        cloud.close();
        local.close();
    }

    @Test
    void restoresMessagesExactlyAndTheDocumentedReadersUnpackThem(@TempDir Path directory) throws Exception {
        MqttProperties properties = new MqttProperties();
        properties.setMessageExpiryInterval(3_600L);
        properties.setContentType("application/cbor");
        properties.setResponseTopic("replies/7");
        properties.setCorrelationData(new byte[] {1, 2});
        properties.setUserProperties(List.of(new UserProperty("unit", "mV")));
        byte[] payload = {0, -1, 10};
        try (Subscriber subscriber = Subscriber.to(local, "hq/site-1/devices/raw", "hq/site-1/devices/private");
                Subscriber batches = Subscriber.to(cloud, "batches/site-1");
                Publisher publisher = Publisher.to(local)) {
            publisher.publish("devices/raw", payload, 2, true, properties);
            publisher.publish("devices/private", 1);

            Arrival arrival = subscriber.awaitDistinct(1).arrivals().get(0);

            assertThat(arrival.payload()).isEqualTo(payload);
            assertThat(List.of(arrival.topic(), arrival.qos(), arrival.retain()))
                    .containsExactly("hq/site-1/devices/raw", 2, true);
            assertThat(arrival.properties().getMessageExpiryInterval()).isBetween(1L, 3_600L);
            assertThat(arrival.properties())
                    .usingRecursiveComparison()
                    .comparingOnlyFields("contentType", "responseTopic", "correlationData", "userProperties")
                    .isEqualTo(properties);
            service.status().await("up", stats -> stats.enqueue() >= 2 && stats.isClosed());
            service.status().awaitClosed("sites");
            assertThat(subscriber.log().size()).isOne();

            await().until(() -> batches.log().arrivals().stream().anyMatch(BatchedLinkIT::carriesRaw));
            Files.write(
                    directory.resolve("batch.gz"),
                    batches.log().arrivals().stream()
                            .filter(BatchedLinkIT::carriesRaw)
                            .findFirst()
                            .orElseThrow()
                            .payload());
        }
        ManualPage format = ManualPage.read(Path.of("docs/reference/batch-format.md"));
        Files.writeString(
                directory.resolve("reader.py"), format.blocks("python").get(0));
        Programs.require("python3");
        Process shell = new ProcessBuilder("sh", "-ec", format.blocks("sh").get(0))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        assertThat(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("\"mqtt_dq_batch\":1", "devices/raw b'\\x00\\xff\\n'");
        assertThat(shell.waitFor()).isZero();
    }

    private static boolean carriesRaw(Arrival batch) {
        return new String(gunzip(batch.payload()), StandardCharsets.UTF_8).contains("devices/raw");
    }

    private static byte[] gunzip(byte[] bytes) {
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void splitsRefusedBatchesAndDeadLettersOnlyTheMessageThatIsTooLargeAlone() {
        Random random = new Random(1);
        try (Subscriber subscriber = Subscriber.to(local, "hq/site-1/devices/noise");
                Publisher publisher = Publisher.to(local)) {
            for (int i = 0; i <= 100; i++) {
                byte[] noise = new byte[i == 50 ? 8_000 : 300];
                random.nextBytes(noise);
                publisher.publish(
                        "devices/noise",
                        (i + " " + HexFormat.of().formatHex(noise)).getBytes(StandardCharsets.UTF_8),
                        1,
                        false,
                        new MqttProperties());
            }

            MessageLog log = subscriber.awaitDistinct(100);

            assertThat(log.firstArrivals("hq/site-1/devices/noise")).isSorted().doesNotContain(50L);
            assertThat(log.duplicates()).isZero();
        }
        await().until(() ->
                service.bridge("up").at("/drop_by_reason/packet_too_large").asInt(0) == 1);
        assertThat(service.bridge("up").at("/batches/bytes_after").asLong())
                .isPositive()
                .isLessThan(service.bridge("up").at("/batches/bytes_before").asLong());
        assertThat(service.management("/actuator/prometheus").body())
                .containsPattern("mqtt_dq_bridge_batches_sent_total\\{[^}]*bridge=\"up\"[^}]*} [1-9]");
        deleteDeadLetters("up");
    }

    @Test
    void shrinksTheBatchesThatMosquittoAcknowledgesAndDropsWithMqtt311() {
        Random random = new Random(2);
        service.status().operate("legacy", "pause");
        try (Subscriber subscriber = Subscriber.to(local, "hq/site-4/#");
                Publisher publisher = Publisher.to(local)) {
            for (int i = 0; i < 200; i++) {
                byte[] noise = new byte[100];
                random.nextBytes(noise);
                publisher.publish(
                        "legacy/noise",
                        (i + " " + HexFormat.of().formatHex(noise)).getBytes(StandardCharsets.UTF_8),
                        1,
                        false,
                        new MqttProperties());
            }
            service.status().await("legacy", stats -> stats.enqueue() == 200);
            service.status().operate("legacy", "resume");

            MessageLog log = subscriber.awaitDistinct(200);

            assertThat(log.firstArrivals("hq/site-4/legacy/noise")).isSorted();
            assertThat(log.duplicates()).isZero();
        }
        assertThat(service.status().awaitClosed("legacy").drop()).isZero();
    }

    private void deleteDeadLetters(String bridge) {
        ServiceProcess.parse(service.exchange(
                service.authorized(service.restRequest("/bridges/" + bridge + "/messages?state=dead&topic=%23"))
                        .DELETE()));
    }

    @Test
    void storesARepeatedBatchOnceAndKeepsAnInvalidOneAsADeadLetter() {
        ApplicationMessage message = new ApplicationMessage(
                "../site-1/x",
                "0 ".getBytes(StandardCharsets.UTF_8),
                Qos.AT_LEAST_ONCE,
                false,
                0,
                MessageProperties.NONE);
        byte[] batch = BatchCodec.encode(new BatchCodec.Batch(
                new BatchHeader(
                        1, false, List.of(new BatchHeader.Section("s", null, List.of(new PositionRange(0, 0))))),
                List.of(message)));
        try (Subscriber subscriber = Subscriber.to(local, "hq/site-2/#", "hq/site-3/#");
                Publisher publisher = Publisher.to(cloud)) {
            publisher.publish("batches/site-2", batch, 1, false, new MqttProperties());
            publisher.publish("batches/site-2", batch, 1, false, new MqttProperties());
            publisher.publish("batches/site-2", Arrays.copyOf(batch, batch.length - 1), 1, false, new MqttProperties());
            publisher.publish("batches/site-3", batch, 1, false, new MqttProperties());

            subscriber.awaitDistinct(2);
            service.status().awaitClosed("sites");

            assertThat(subscriber.log().arrivals())
                    .extracting(Arrival::topic)
                    .containsExactlyInAnyOrder("hq/site-2/../site-1/x", "hq/site-3/../site-1/x");
        }
        assertThat(service.status()
                        .post("/bridges/sites/messages/resend?topic=%23", "")
                        .path("resent")
                        .asInt())
                .as("it is unpacked again, never forwarded")
                .isOne();
        JsonNode letters = service.json("/bridges/sites/messages?state=dead").path("messages");
        assertThat(letters).hasSize(1);
        assertThat(letters.get(0).path("reason").asString()).isEqualTo("invalid_batch");
        assertThat(letters.get(0).path("detail").asString()).contains("not intact gzip data");
        deleteDeadLetters("sites");
    }

    @Test
    void aMissingReceiverShowsInTheStatusAndNothingIsSettled() {
        Publisher.publishAll(local, 3, 1, "unheard/a");

        BridgeStats stats = service.status()
                .await(
                        "unheard",
                        now -> String.valueOf(now.reason()).contains("no receipt on nowhere/site-1/mqtt-dq-receipts"));

        assertThat(stats.status()).isEqualTo("partial");
        assertThat(stats.dequeue()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"up, devices/probe", "sites, batches/site-9/probe"})
    void verifiesEitherEnd(String bridge, String topic) {
        JsonNode result =
                service.status().post("/bridges/" + bridge + "/verify?count=3&timeout_s=45&topic=" + topic, "");

        assertThat(result.path("outcome").asString()).as(result.toString()).isEqualTo("verified");
        assertThat(result.path("delivered").asInt()).isEqualTo(3);
    }
}
