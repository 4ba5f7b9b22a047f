package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.QueueConsumer;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Steps the wall clock of the packaged service with libfaketime. */
@RequiresPrograms({"mosquitto", "faketime"})
@Tag("slow")
class ClockStepIT {

    @Test
    void aCorrectedClockExpiresNothingEvenAfterACrash(@TempDir Path directory) throws IOException {
        Path offset = Files.writeString(directory.resolve("offset"), "-30d");
        int listener = Ports.free();
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                TcpProxy link = TcpProxy.to(remote);
                Subscriber cloud = Subscriber.to(remote, "#");
                Publisher publisher = Publisher.to(local)) {
            link.refuse();
            ServiceProcess.Builder service = service(directory, offset, local, link, listener);
            try (ServiceProcess behind = service.start().awaitReady()) {
                behind.queues().awaitConnected("jobs");
                local.awaitSubscribed("up");
                MqttProperties expiring = new MqttProperties();
                expiring.setMessageExpiryInterval(3_600L);
                IntStream.range(0, 50).forEach(i -> publisher.publish("a/b", 1, false, expiring));
                behind.status().await("up", stats -> stats.queued() == 50);
                behind.queues().await("jobs", counts -> counts.messages() == 50);

                WholeFile.write(offset, "+0d");
                await().until(() -> Files.readString(directory.resolve("data/clock.properties"))
                        .contains("offset=-259"));
                assertThat(Instant.parse(behind.json("/bridges/up/messages")
                                .at("/messages/0/time")
                                .asString()))
                        .isAfter(Instant.now().minus(Duration.ofDays(1)));
            }
            link.accept();
            try (ServiceProcess restarted =
                    service.env("LD_PRELOAD", "").start().awaitReady()) {
                assertThat(cloud.awaitDistinct(50).outOfOrder()).isEmpty();
                await().until(() -> Ports.accepts(listener));
                try (QueueConsumer consumer = QueueConsumer.start(listener, "mqttv5", "$queue/jobs")) {
                    consumer.awaitLines(50);
                }
                assertThat(restarted.queues().counts("jobs").expired()).isZero();
            }
        }
    }

    @Test
    void aStepAfterARestartKeepsTheBacklogAndDeadLettersCommands(@TempDir Path directory) throws IOException {
        Path offset = Files.writeString(directory.resolve("offset"), "+0d");
        int listener = Ports.free();
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                TcpProxy link = TcpProxy.to(remote);
                Subscriber cloud = Subscriber.to(remote, "#");
                Publisher publisher = Publisher.to(local)) {
            link.refuse();
            ServiceProcess.Builder service = service(directory, offset, local, link, listener);
            try (ServiceProcess first = service.start().awaitReady()) {
                first.queues().awaitConnected("jobs");
                local.awaitSubscribed("up");
                MqttProperties expiring = new MqttProperties();
                expiring.setMessageExpiryInterval(3_600L);
                publisher.publish("a/command", 1, false, expiring);
                publisher.publishEach(100, 1, "a/b");
                first.status().await("up", stats -> stats.queued() == 101);
                first.queues().await("jobs", counts -> counts.messages() == 101);
                first.terminate();
            }
            try (ServiceProcess second = service.start().awaitReady()) {
                WholeFile.write(offset, "+10d");
                await().until(() -> second.log().contains("The system clock stepped"));
                link.accept();
                await().until(() -> second.bridge("up").toString().contains("the system clock stepped"));
                assertThat(cloud.awaitDistinct(100).arrivals("a/command")).isEmpty();
                second.status().post("/bridges/up/messages/resend?topic=%23", "");
                cloud.awaitDistinct(101);

                try (QueueConsumer consumer = QueueConsumer.start(listener, "mqttv5", "$queue/jobs")) {
                    consumer.awaitLines(100);
                    await().until(() -> second.queues()
                            .send("GET", "/queue/jobs", "")
                            .body()
                            .contains("clock stepped"));
                    second.queues().send("POST", "/queue/jobs/messages/resend?topic=%23", "");
                    consumer.awaitLines(101);
                }
            }
        }
    }

    @Test
    void aBacklogKeepsItsTimesAfterACrashAndABootWithALateClock(@TempDir Path directory) throws IOException {
        Path offset = Files.writeString(directory.resolve("offset"), "+0d");
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                TcpProxy link = TcpProxy.to(remote);
                Subscriber cloud = Subscriber.to(remote, "#");
                Publisher publisher = Publisher.to(local)) {
            link.refuse();
            ServiceProcess.Builder service = service(directory, offset, local, link, Ports.free())
                    // A late clock does not change the times of existing files.
                    .env("NO_FAKE_STAT", "1")
                    .config("""
                            local.server = "%s"
                            remotes.r { server = "%s", max_reconnect_delay_s = 1 }
                            bridges.up { remote = r, filter_topic = "a/#", remote_topic = "${topic}" }
                            bridges.up { arrival_field = ts, arrival_format = unix_ms }
                            """.formatted(local.address(), link.address()));
            long first = System.currentTimeMillis();
            try (ServiceProcess right = service.start().awaitReady()) {
                local.awaitSubscribed("up");
                await().until(() -> Files.exists(directory.resolve("data/clock.properties")));
                byte[] reading = "{}".getBytes(StandardCharsets.UTF_8);
                IntStream.range(0, 50)
                        .forEach(i -> publisher.publish("a/" + i, reading, 1, false, new MqttProperties()));
                local.awaitAcknowledged("-up", 50);
                right.kill();
            }
            long last = System.currentTimeMillis();

            WholeFile.write(offset, "-10h");
            try (ServiceProcess late = service.start().awaitReady()) {
                late.status().await("up", stats -> stats.queued() >= 50);
                String whileLate = late.bridge("up").toString();
                WholeFile.write(offset, "+0d");
                await().until(() -> late.log().contains("The system clock stepped"));
                link.accept();

                List<Arrival> arrivals = cloud.awaitSize(50).arrivals();
                assertThat(arrivals)
                        .map(arrival -> JsonMapper.shared()
                                .readTree(arrival.text())
                                .required("ts")
                                .longValue())
                        .allSatisfy(time -> assertThat(time).isBetween(first, last + 1_000));
                assertThat(whileLate).contains("clock_behind");
                assertThat(late.bridge("up").toString()).doesNotContain("clock_behind");
            }
        }
    }

    @Test
    void aDateAYearAheadDeletesNothing(@TempDir Path directory) throws IOException {
        Path offset = Files.writeString(directory.resolve("offset"), "+0d");
        int listener = Ports.free();
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                TcpProxy link = TcpProxy.to(remote);
                Subscriber cloud = Subscriber.to(remote, "#");
                Publisher publisher = Publisher.to(local)) {
            link.refuse();
            ServiceProcess.Builder service = service(directory, offset, local, link, listener);
            try (ServiceProcess first = service.start().awaitReady()) {
                first.queues().awaitConnected("jobs");
                local.awaitSubscribed("up");
                publisher.publishEach(100, 1, "a/b");
                first.status().await("up", stats -> stats.queued() == 100);
                first.queues().await("jobs", counts -> counts.messages() == 100);
                first.terminate();
            }
            try (ServiceProcess second = service.start().awaitReady()) {
                WholeFile.write(offset, "+365d");
                await().until(() -> second.log().contains("The system clock stepped"));
                link.accept();
                assertThat(cloud.awaitDistinct(100).outOfOrder()).isEmpty();
                second.terminate();
            }
            WholeFile.write(offset, "+0d");
            try (ServiceProcess third = service.start().awaitReady()) {
                await().until(() -> Ports.accepts(listener));
                try (QueueConsumer consumer = QueueConsumer.start(listener, "mqttv5", "$queue/jobs")) {
                    consumer.awaitLines(100);
                }
                assertThat(third.queues().counts("jobs").expired()).isZero();
            }
        }
    }

    private static ServiceProcess.Builder service(
            Path directory, Path offset, Mosquitto local, TcpProxy link, int listener) {
        return ServiceProcess.builder("clock-step", directory.resolve("data"))
                .packaged()
                .env("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1")
                .env("FAKETIME_TIMESTAMP_FILE", offset.toString())
                .env("FAKETIME_CACHE_DURATION", "1")
                .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
                .env("FAKETIME_FORCE_MONOTONIC_FIX", "0")
                .config("""
                            local.server = "%s"
                            remotes.cloud.server = "%s"
                            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", queue.max_age = 1h }
                            queues.declare.jobs { topic_filter = "a/#", is_lastvalue = false }
                            queues.listener { port = %d, allow_anonymous = true, rules = [{ allow = true, topics = ["$queue/#"] }] }
                            """.formatted(local.address(), link.address(), listener));
    }
}
