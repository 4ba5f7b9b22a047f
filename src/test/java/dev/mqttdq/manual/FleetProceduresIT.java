package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** Carries out the fleet procedures with the manual's files and commands, and counts the messages. */
@RequiresPrograms("mosquitto")
@Tag("slow")
class FleetProceduresIT {

    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int COUNT = 5;

    private final ManualPage guide = ManualPage.read(Path.of("docs/operations/many-sites.md"));
    private final ManualPage page = ManualPage.read(Path.of("docs/operations/fleet-procedures.md"));
    private final Deque<AutoCloseable> running = new ArrayDeque<>();

    @TempDir
    private Path directory;

    private Mosquitto cloud;
    private Mosquitto central;
    private Mosquitto local;
    private TcpProxy uplink;
    private Subscriber applications;
    private ServiceProcess headquarters;

    @BeforeEach
    void startHeadquarters() {
        Mosquitto.Builder common =
                Mosquitto.builder().acl(guide.blocks("acl").get(0).lines().toArray(String[]::new));
        List.of("headquarters", "plant-7", "plant-8").forEach(user -> common.user(user, "secret"));
        cloud = own(common.build());
        cloud.start();
        uplink = own(TcpProxy.to(cloud));
        central = own(Mosquitto.started());
        local = own(Mosquitto.started());
        applications = own(Subscriber.to(central, "sites/#", "replies/#"));
        headquarters = startOk(service("headquarters", "headquarters").config(file(1, central, cloud.address())));
    }

    @AfterEach
    void stop() throws Exception {
        while (!running.isEmpty()) {
            running.pop().close();
        }
    }

    /** ProofOfDeliveryIT has the days that are known. */
    @Test
    void theDailyCheckDoesNotCountASiteThatOpenedLater() {
        startOk(site("plant-7", "data"));
        String check = steps("Check that yesterday is complete").get(0);

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(run(headquarters, check))
                        .contains("0 of 1 site is complete")
                        .containsPattern("plant-7 .* no claim before [-\\d: ]+: new data directory or bridge"));
    }

    @Test
    void aRolloutWithARenameIsTakenBack() throws IOException {
        ServiceProcess.Builder builder = site("plant-7", "data");
        ServiceProcess site = startOk(builder);
        String former = siteFile();
        String next = former.replace("  replies {", "  answers {\n    renamed_from = replies");
        Path file = Files.writeString(directory.resolve("site.conf"), next);
        List<String> steps = steps("Roll out a file, and take it back");
        assertThat(run(site, steps.get(0).replace("site.conf", file.toString())))
                .contains("is valid");
        String firstHash = awaitHash(hash -> true);

        builder.config(next);
        String secondHash = awaitHash(hash -> !hash.equals(firstHash));
        assertThat(run(site, steps.get(1))).startsWith("Verified");
        assertThat(run(headquarters, steps.get(2))).contains("plant-7", secondHash);

        uplink.refuse();
        uplink.cut();
        store(site, "answers", "replies/valve");
        builder.config(former);
        await().atMost(PATIENCE).until(() -> site.get("/bridges").body().contains("\"name\":\"replies\""));
        uplink.accept();

        awaitAtHeadquarters("replies/plant-7/valve");
        awaitHash(firstHash::equals);
    }

    @Test
    void aSpareBoxReceivesWhatTheBrokersHaveKept() {
        startOk(site("plant-7", "broken")).close();
        Subscriber devices = own(Subscriber.to(local, "commands/valve"));
        Publisher.publishAll(local, COUNT, 1, "devices/1");
        sendCommands();

        ServiceProcess spare = startOk(site("plant-7", "empty"));

        awaitAtHeadquarters("sites/plant-7/devices/1");
        devices.awaitDistinct(COUNT);
        steps("Replace a box")
                .get(0)
                .lines()
                .forEach(line -> assertThat(run(spare, line)).startsWith("Verified"));
    }

    @Test
    void aSpareBoxSendsTheBacklogOfItsBackup() throws IOException {
        leaveBacklogIn("broken");
        FileSystemUtils.copyRecursively(directory.resolve("broken"), directory.resolve("restored"));
        Publisher.publishAll(local, COUNT, 1, "devices/new");

        startOk(site("plant-7", "restored"));

        awaitAtHeadquarters("sites/plant-7/devices/old");
        awaitAtHeadquarters("sites/plant-7/devices/new");
    }

    @Test
    void aCloneSendsOnlyItsOwnReadings() throws IOException {
        leaveBacklogIn("original");
        FileSystemUtils.copyRecursively(directory.resolve("original"), directory.resolve("clone"));
        local = own(Mosquitto.started());
        ServiceProcess clone = startOk(site("plant-8", "clone"));
        store(clone, "readings", "devices/new");

        assertThat(run(clone, steps("Clone an image").get(0)))
                .startsWith(blocks("Clone an image", "text").get(0).strip())
                .containsPattern("orphaned queue readings-\\S+ +" + COUNT);

        awaitAtHeadquarters("sites/plant-8/devices/new");
        assertThat(applications.log().arrivals("sites/plant-8/devices/old")).isEmpty();
    }

    @Test
    void aSiteMovesToAnotherLocalBroker() {
        ServiceProcess.Builder builder = site("plant-7", "data");
        ServiceProcess site = startOk(builder);
        List<String> steps = steps("Move a site's broker");
        run(site, steps.get(0));
        sendCommands();

        local = own(Mosquitto.started());
        builder.config(siteFile());
        await().atMost(PATIENCE).until(() -> local.log().contains("plant-7-readings"));
        site.status().awaitOk("readings");
        Subscriber devices = own(Subscriber.to(local, "commands/valve"));
        Publisher.publishAll(local, COUNT, 1, "devices/1");
        run(site, steps.get(1));

        awaitAtHeadquarters("sites/plant-7/devices/1");
        devices.awaitDistinct(COUNT);
    }

    /** The proxy is the former address, which leads to the moved broker. */
    @Test
    void aClosedSiteContinuesItsSessionAtTheNewAddress() {
        ServiceProcess.Builder builder = site("plant-7", "data");
        startOk(builder).close();
        Subscriber devices = own(Subscriber.to(local, "commands/valve"));
        sendCommands();

        startOk(builder.config(file(0, local, cloud.address())));

        devices.awaitDistinct(COUNT);
    }

    private void leaveBacklogIn(String data) {
        try (ServiceProcess site = startOk(site("plant-7", data))) {
            uplink.refuse();
            uplink.cut();
            store(site, "readings", "devices/old");
        }
        uplink.accept();
    }

    private void store(ServiceProcess site, String bridge, String topic) {
        long before = site.bridge(bridge).path("enqueue").asLong();
        Publisher.publishAll(local, COUNT, 1, topic);
        await().atMost(PATIENCE).until(() -> site.bridge(bridge).path("enqueue").asLong() == before + COUNT);
    }

    private void sendCommands() {
        Publisher.publishAll(central, COUNT, 1, "commands/plant-7/valve");
        headquarters.status().await("commands", stats -> stats.publish() >= COUNT);
    }

    private void awaitAtHeadquarters(String topic) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(applications.log().firstArrivals(topic))
                        .hasSize(COUNT)
                        .isSorted());
    }

    private String awaitHash(Predicate<String> wanted) {
        return await().atMost(PATIENCE)
                .until(
                        () -> headquarters
                                .json("/fleet")
                                .at("/sites/0/config_hash")
                                .asString(""),
                        hash -> !hash.isEmpty() && wanted.test(hash));
    }

    private List<String> steps(String section) {
        return blocks(section, "sh");
    }

    /** The blocks are indented, because they are part of numbered steps. */
    private List<String> blocks(String section, String language) {
        String text = page.section(section).text().replaceAll("(?m)^ +", "");
        return new ManualPage(page.file(), text).blocks(language);
    }

    private static String run(ServiceProcess service, String command) {
        return Commands.run(
                service, command.strip().substring("mqtt-dq ".length()).split(" "));
    }

    private String siteFile() {
        return file(0, local, uplink.address()) + "notify.interval_s = 1\n";
    }

    private String file(int example, Mosquitto broker, String common) {
        return guide.blocks("hocon")
                        .get(example)
                        .replace("broker.example.com:8883", common)
                        .replace("ssl.enable = true", "ssl.enable = false")
                        .replace("${EMQXDQ_CLOUD_PASSWORD}", "secret")
                + "local.server = \"" + broker.address() + "\"\n";
    }

    private ServiceProcess.Builder site(String node, String data) {
        return service(node, data).config(siteFile());
    }

    private ServiceProcess.Builder service(String node, String data) {
        return ServiceProcess.builder("procedures-" + node, directory.resolve(data))
                .inside()
                .property("mqtt-dq.node-name", node);
    }

    private ServiceProcess startOk(ServiceProcess.Builder builder) {
        ServiceProcess service = own(builder.start()).awaitReady();
        List.of("readings", "commands", "replies").forEach(service.status()::awaitOk);
        return service;
    }

    private <T extends AutoCloseable> T own(T resource) {
        running.push(resource);
        return resource;
    }
}
