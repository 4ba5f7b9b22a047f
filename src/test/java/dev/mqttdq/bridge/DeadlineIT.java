package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.io.OutputStream;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A commands bridge between two mosquitto brokers. Each command is published with MQTT 3.1.1. */
@RequiresPrograms({"mosquitto", "mosquitto_pub", "faketime"})
@Tag("slow")
class DeadlineIT {

    private static final Duration DEADLINE = Duration.ofSeconds(10);

    @TempDir
    private Path directory;

    private Mosquitto local;
    private Mosquitto cloud;
    private TcpProxy link;
    private Subscriber device;
    private ServiceProcess.Builder site;
    private ServiceProcess service;
    private Path clockOffset;
    private Path volume;

    @BeforeEach
    void startBrokers() throws IOException {
        local = Mosquitto.started();
        cloud = Mosquitto.started();
        link = TcpProxy.to(cloud);
        device = Subscriber.to(local, "commands/#");
        clockOffset = Files.writeString(directory.resolve("offset"), "+0d");
        volume = Files.createDirectory(directory.resolve("volume"));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : new AutoCloseable[] {service, device, link, cloud, local}) {
            if (each != null) {
                each.close();
            }
        }
        Programs.succeeds("umount", volume.toString());
    }

    private void start(String protocol, Duration deadline) throws Exception {
        site = ServiceProcess.builder("deadline", volume.resolve("data"))
                .env("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1")
                .env("FAKETIME_TIMESTAMP_FILE", clockOffset.toString())
                .env("FAKETIME_CACHE_DURATION", "1")
                .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
                .env("FAKETIME_FORCE_MONOTONIC_FIX", "0")
                .config("""
                        local.server = "127.0.0.1:%d"
                        remotes.cloud { server = "%s", proto_ver = %s, max_reconnect_delay_s = 1 }
                        bridges.commands { source = cloud, remote = local, filter_topic = "commands/#", deadline = %ds }
                        """.formatted(local.port(), link.address(), protocol, deadline.toSeconds()));
        service = site.start().awaitReady();
        assertThatNewCommandsArrive("first");
    }

    private void publish(String command, String... options) throws Exception {
        String line = "mosquitto_pub -V mqttv311 -p %d -q 1 -t commands/%s -m %2$s %s"
                .formatted(cloud.port(), command, String.join(" ", options));
        assertThat(Programs.succeeds(line.strip().split(" "))).isTrue();
    }

    /** Publishes a command during a fault, and returns when its deadline has passed. */
    private void publishAndOutwait(String command) throws Exception {
        publish(command);
        long publishedAt = System.nanoTime();
        await().atMost(DEADLINE.multipliedBy(3)).until(() -> System.nanoTime() - publishedAt > DEADLINE.toNanos());
    }

    /** The bridge keeps the order, so any earlier command has had its turn by then. */
    private void assertThatNewCommandsArrive(String command) {
        await().pollInterval(Duration.ofMillis(500)).until(() -> {
            publish(command);
            return !device.log().arrivals("commands/" + command).isEmpty();
        });
        service.status().awaitOk("commands");
    }

    private void assertThatNoOldCommandRan() {
        assertThatNewCommandsArrive("last");
        assertThat(device.log().arrivals()).extracting(Arrival::text).noneMatch(text -> text.startsWith("old"));
        assertThat(service.bridge("commands").toString()).doesNotContain("session_lost");
    }

    @ParameterizedTest
    @ValueSource(strings = {"v5", "v4"})
    void aCommandThatIsSentDuringAShortCutArrivesWithItsRemainingTime(String protocol) throws Exception {
        start(protocol, Duration.ofSeconds(30));

        link.refuse();
        service.status().await("commands", stats -> !stats.status().equals("ok"));
        publish("timely");
        link.accept();

        await().until(() -> !device.log().arrivals("commands/timely").isEmpty());
        assertThat(device.log().arrivals("commands/timely").get(0).properties().getMessageExpiryInterval())
                .isBetween(1L, 29L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"v5", "v4"})
    void noOldCommandRunsAfterAFaultOfTheLink(String protocol) throws Exception {
        start(protocol, DEADLINE);

        link.refuse();
        publish("old-retained", "-r");
        publishAndOutwait("old-cut");
        link.accept();
        assertThatNewCommandsArrive("after-cut");

        link.pause(TcpProxy.Direction.TO_CLIENT);
        publishAndOutwait("old-stall");
        link.resume();

        assertThatNoOldCommandRan();
        assertThat(service.bridge("commands").toString()).contains("session_discarded");
    }

    @Test
    void noOldCommandRunsAfterAFreezeWithAClockThatIsSetBack() throws Exception {
        start("v5", DEADLINE);

        service.freeze();
        publishAndOutwait("old");
        WholeFile.write(clockOffset, "-1h");
        service.thaw();

        assertThatNoOldCommandRan();
    }

    /** To the process, a suspension looks like a step of the system clock. */
    @Test
    void noOldCommandRunsAfterASuspension() throws Exception {
        start("v5", Duration.ofSeconds(30));

        service.status().operate("commands", "pause");
        publish("old");
        service.status().await("commands", stats -> stats.queued() > 0);
        WholeFile.write(clockOffset, "+1h");
        await().until(() -> service.log().contains("The system clock stepped by 3"));
        service.status().operate("commands", "resume");

        assertThatNoOldCommandRan();
        assertThat(service.bridge("commands").at("/drop_by_reason/late").asInt())
                .isPositive();
        HttpResponse<String> resend = service.queues()
                .send("POST", "/plugin_api/emqx_bridge_mqtt_dq/bridges/commands/messages/resend?topic=%23", "");
        assertThat(resend.statusCode()).isEqualTo(409);
        assertThat(resend.body()).contains("publish it again at remote 'cloud'");
    }

    @Test
    void noOldCommandRunsAfterAStopThatTheClockHides() throws Exception {
        start("v5", DEADLINE);

        service.status().operate("commands", "pause");
        publish("old-stored");
        service.status().await("commands", stats -> stats.queued() > 0);
        service.terminate();
        publishAndOutwait("old-at-broker");
        WholeFile.write(clockOffset, "-15");
        service = site.start().awaitReady();
        service.status().operate("commands", "resume");

        assertThatNoOldCommandRan();
    }

    @Test
    void noOldCommandRunsAfterAFullDisk() throws Exception {
        assumeTrue(
                Programs.succeeds("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", volume.toString()),
                "cannot mount a tmpfs here");
        start("v5", DEADLINE);
        Path filler = volume.resolve("filler");
        fill(filler);

        // Large enough to need blocks that the bridge's files do not have yet.
        Path padding = Files.write(directory.resolve("padding"), new byte[2_000_000]);
        String port = Integer.toString(cloud.port());
        assertThat(Programs.succeeds(
                        "mosquitto_pub", "-p", port, "-q", "1", "-t", "commands/pad", "-f", padding.toString()))
                .isTrue();
        await().until(() -> service.bridge("commands").toString().contains("full"));
        publishAndOutwait("old");
        Files.delete(filler);

        assertThatNoOldCommandRan();
    }

    private static void fill(Path filler) {
        try (OutputStream out = Files.newOutputStream(filler)) {
            while (true) {
                out.write(new byte[4096]);
            }
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("space");
        }
    }
}
