package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.api.Browser;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Three packaged shops and their headquarters live through three days. libfaketime moves their clocks while the shops
 * are closed.
 */
@RequiresPrograms({"mosquitto", "faketime"})
@Tag("slow")
@Tag("system")
class ProofOfDeliveryIT {

    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");
    private static final LocalDate MONDAY = LocalDate.of(2027, 3, 8);
    private static final int RECEIPTS = 20;

    private final ManualPage page = ManualPage.read(Path.of("docs/operations/proof-of-delivery.md"));
    private final Deque<AutoCloseable> running = new ArrayDeque<>();

    @TempDir
    private Path directory;

    private Mosquitto cloud;
    private ServiceProcess headquarters;
    private Instant opening;

    private record Result(int exitCode, String output) {}

    @AfterEach
    void stop() throws Exception {
        while (!running.isEmpty()) {
            running.pop().close();
        }
    }

    @Test
    void showsAnOutageAnOverflowAndAReplacedBox() throws Exception {
        Browser.assumeThere();
        setClocks(MONDAY.minusDays(1), "09:00");
        cloud = own(Mosquitto.started());
        Subscriber accounting = own(Subscriber.to(cloud, "receipts/#"));
        ServiceProcess.Builder central = service("headquarters", "headquarters")
                .config("remotes.cloud.server = \"%s\"\nfleet.source = cloud".formatted(cloud.address()));
        headquarters = own(central.start()).awaitReady();
        Shop outage = new Shop("shop-31");
        Shop overflow = new Shop("shop-58");
        Shop replaced = new Shop("shop-204");
        open(outage, overflow, replaced);
        close(outage, overflow, replaced);

        setClocks(MONDAY, "09:00");
        open(outage, overflow, replaced);
        outage.storeWithoutLink();
        replaced.storeWithoutLink();
        replaced.process.kill();
        overflow.overflow();
        close(outage, overflow);

        setClocks(MONDAY, "11:40");
        replaced.data = "spare";
        replaced.link.accept();
        overflow.link.accept();
        open(overflow, replaced);
        close(overflow, replaced);

        // The first period of the replaced box is now known only from the files of headquarters.
        headquarters.terminate();
        setClocks(MONDAY.plusDays(1), "06:00");
        headquarters = own(central.start()).awaitReady();
        outage.start();
        open(overflow, replaced);

        Result morning = command(page.blocks("sh").get(0));
        assertThat(morning.exitCode()).isEqualTo(ExitCode.REMAINS);
        assertThat(withoutMinutes(morning.output()))
                .as(morning.output())
                .isEqualTo(withoutMinutes(page.blocks("text").get(0)));
        assertThat(accounting.log().arrivals("receipts/shop-31/1")).isEmpty();
        Browser.run("complete.mjs", headquarters.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> {
            if (stage.equals("reconnected")) {
                outage.link.accept();
            }
            return "";
        });

        await().untilAsserted(() ->
                assertThat(accounting.log().firstArrivals("receipts/shop-31/1")).hasSize(RECEIPTS));
        assertThat(accounting.log().arrivals("receipts/shop-204/1")).isEmpty();
        assertThat(command("mqtt-dq fleet --complete=2027-03-08 --search=shop-31 --strict"))
                .isEqualTo(new Result(ExitCode.OK, "2027-03-08 (Europe/Berlin): 1 of 1 site is complete\n"));
    }

    /** The minutes depend on the speed of the machine. */
    private static String withoutMinutes(String output) {
        return output.strip().replaceAll("\\b(08:59|09:\\d\\d)", "09:mm").replaceAll("\\b11:\\d\\d", "11:mm");
    }

    private void setClocks(LocalDate date, String time) throws IOException {
        opening = date.atTime(LocalTime.parse(time)).atZone(ZONE).toInstant();
        long offset = Duration.between(Instant.now(), opening).toSeconds();
        WholeFile.write(directory.resolve("offset"), (offset < 0 ? "" : "+") + offset);
    }

    /** Starts the shops, and waits until headquarters knows that they have delivered all of their earlier receipts. */
    private void open(Shop... shops) {
        List.of(shops).forEach(Shop::start);
        for (Shop shop : shops) {
            shop.process.awaitReady();
            shop.awaitRow(row -> {
                String until = row.at("/bridges/0/complete_until").asString("");
                return !until.isEmpty() && Instant.parse(until).isAfter(opening);
            });
        }
    }

    private void close(Shop... shops) {
        for (Shop shop : shops) {
            shop.process.terminate();
            shop.awaitRow(row -> row.path("status").asString("").equals("offline"));
        }
    }

    private Result command(String line) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(ServiceProcess.java());
        words.addAll(List.of("-jar", "target/mqtt-dq.jar"));
        words.addAll(List.of(line.strip().substring("mqtt-dq ".length()).split(" ", -1)));
        ProcessBuilder builder = new ProcessBuilder(words).redirectErrorStream(true);
        builder.environment().put("TZ", ZONE.getId());
        builder.environment().put("SERVER_PORT", Integer.toString(headquarters.port()));
        builder.environment().put("SPRING_SECURITY_USER_NAME", StatusApi.USERNAME);
        builder.environment().put("SPRING_SECURITY_USER_PASSWORD", StatusApi.PASSWORD);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Result(process.waitFor(), output);
    }

    private ServiceProcess.Builder service(String node, String data) {
        return ServiceProcess.builder("proof-" + node, directory.resolve(node + "-" + data))
                .packaged()
                .property("mqtt-dq.node-name", node)
                .env("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1")
                .env("FAKETIME_TIMESTAMP_FILE", directory.resolve("offset").toString())
                .env("FAKETIME_CACHE_DURATION", "1")
                .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
                .env("FAKETIME_FORCE_MONOTONIC_FIX", "0");
    }

    private <T extends AutoCloseable> T own(T resource) {
        running.push(resource);
        return resource;
    }

    private final class Shop {

        private final String name;
        private final Mosquitto broker = own(Mosquitto.started());
        private final TcpProxy link = own(TcpProxy.to(cloud));
        private String data = "data";
        private ServiceProcess process;

        Shop(String name) {
            this.name = name;
        }

        void start() {
            process = own(service(name, data)
                    .config("""
                    local { server = "%s", clientid_prefix = "${node}-" }
                    remotes.cloud { server = "%s", clientid_prefix = "${node}-", max_reconnect_delay_s = 1 }
                    bridges.receipts {
                      remote = cloud, filter_topic = "till/#", strip_prefix = "till/", remote_topic = "receipts/${node}/${topic}"
                      buffer_pool_size = 1, queue.max_total_bytes = 1MB
                    }
                    notify { at = [cloud], interval_s = 1 }
                    """.formatted(broker.address(), link.address()))
                    .start());
        }

        void storeWithoutLink() {
            link.refuse();
            link.cut();
            Publisher.publishAll(broker, RECEIPTS, 1, "till/1");
            process.status().await("receipts", stats -> stats.queued() == RECEIPTS);
        }

        void overflow() {
            link.refuse();
            link.cut();
            Random random = new Random(58);
            try (Publisher till = Publisher.to(broker)) {
                for (int i = 0; i < 200; i++) {
                    byte[] incompressible = new byte[16_000];
                    random.nextBytes(incompressible);
                    till.publish("till/1", incompressible, 1, false, new MqttProperties());
                }
                assertThat(till.awaitAcknowledged()).isZero();
            }
            await().atMost(PATIENCE)
                    .until(() -> process.bridge("receipts").path("drop").asLong() > 0);
        }

        void awaitRow(Predicate<JsonNode> condition) {
            await().atMost(PATIENCE)
                    .pollInterval(Duration.ofMillis(500))
                    .until(() -> headquarters.json("/fleet?search=" + name).at("/sites/0"), condition);
        }
    }
}
