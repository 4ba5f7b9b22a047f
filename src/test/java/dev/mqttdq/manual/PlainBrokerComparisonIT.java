package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the same Paho client at mosquitto, and at the service with the device guide's file. The results are equal,
 * unless the reference's table lists the difference.
 */
@Tag("slow")
class PlainBrokerComparisonIT {

    private static final ManualPage GUIDE = ManualPage.read(Path.of("docs/queues/device-commands.md"));
    private static final ManualPage RULES = GUIDE.section("Differences from a plain broker");
    private static final String USUAL = "3 persistent cmd/#";
    private static final int OUTAGE_SECONDS = 70;

    /** @param commands a pattern for those that ran, with their repeats */
    private record Result(String commands, List<String> readings, boolean will) {}

    /** @param row how the reference's table names it */
    private record Difference(String row, Result expected) {}

    private record Situation(
            String name, String firmware, Consumer<Run> script, Result atBroker, Difference difference) {

        Situation(String name, String firmware, Consumer<Run> script, Result everywhere) {
            this(name, firmware, script, everywhere, null);
        }
    }

    private static final Result ALL = ran("1 2 3", 0, false);

    private final List<Situation> independent = List.of(
            new Situation("absent", USUAL, Run::fetchCommands, ALL),
            new Situation("reading", USUAL, run -> run.greets("data"), ran("1 2 3", 1, false)),
            new Situation("reading-5", "5 persistent cmd/#", run -> run.greets("data"), ran("1 2 3", 1, false)),
            new Situation(
                    "denied",
                    USUAL,
                    Run::isDenied,
                    ALL,
                    new Difference("Publishes on a denied topic", ran("1 2 3", 0, true))),
            new Situation("visits", USUAL, run -> run.listensNowAndThen("visit"), ran("1 2 3", 35, false)),
            new Situation(
                    "resets",
                    USUAL,
                    run -> run.listensNowAndThen(run.isAtService() ? "dash 1" : "dash 3"),
                    ran("1 2 3", 35, true)),
            new Situation(
                    "broken-link",
                    USUAL,
                    Run::hasABrokenLink,
                    ran("1 2 3", 0, true),
                    new Difference("Loses its link during each delivery", ran("2 3", 0, true))),
            new Situation("plus", "3 persistent cmd/+", Run::fetchCommands, ALL),
            new Situation("exact", "5 persistent cmd/3 cmd/2 cmd/1", Run::fetchCommands, ALL),
            new Situation("unmatched", "3 persistent cmd/1 cmd/3", Run::fetchCommands, ran("1 3", 0, false)),
            new Situation("sleepy", "3 persistent cmd/1 cmd/3", Run::wakesBriefly, ran("1 3", 0, false)),
            new Situation(
                    "half-open",
                    USUAL,
                    Run::sleepsWithoutDisconnect,
                    ALL,
                    new Difference("Returns while its old connection is half-open", ran("1 2 3", 0, true))),
            new Situation(
                    "random-id",
                    "3 random cmd/#",
                    Run::missesCommandsWhileAsleep,
                    ran("3", 0, false),
                    new Difference("Has a clean session", ran("1 2 3", 0, true))),
            new Situation(
                    "crash",
                    USUAL,
                    Run::crashes,
                    ran("crash( crash| 2| 3)+", 0, true),
                    new Difference("Crashes on a command", ran("crash ".repeat(10) + "2 3", 0, true))),
            new Situation("power-failure", USUAL, Run::losesPower, ran("1 2 3", 0, true)));

    /** The guide's bridge stores {@code data}. The listener forwards {@code log}. */
    private final List<Situation> duringAnOutage = Stream.of("data-3", "data-5", "log-3", "log-5")
            .map(name -> new Situation(
                    name,
                    name.split("-")[1] + " persistent cmd/#",
                    Run::awaitLastCommand,
                    ran("1 2 3", OUTAGE_SECONDS, false)))
            .toList();

    /** The listener forwards both the expiring reading and the retained state. */
    private final Situation expiry = new Situation(
            "expiry",
            "5 persistent cmd/#",
            Run::awaitLastCommand,
            ran("1 2 3", 2, false),
            new Difference("Publishes with a Message Expiry Interval", ran("1 2 3", 1, false)));

    private final Situation restarts = new Situation("restarts", "3 random cmd/#", Run::staysOnline, ALL);

    /** It takes five minutes, and so runs beside all others. */
    private final Situation twoCrashes = new Situation(
            "two-crashes",
            USUAL,
            Run::awaitEndOfCrashes,
            ran("crash( crash| 3)+", 0, true),
            new Difference("Crashes on a command", ran("crash ".repeat(20) + "3", 0, true)));

    private final List<Situation> afterQueueChanges = List.of(
            new Situation("replaced", "3 persistent set/#", Run::getsSettingsWhileConnected, ALL),
            new Situation("added", "3 persistent #", Run::readsAnAddedQueue, ALL));

    private final int listenerPort = Ports.free();
    private final List<Run> runs = new ArrayList<>();
    private final List<Executable> comparisons = new ArrayList<>();
    private Path python;
    private Mosquitto plain;
    private Mosquitto local;
    private ServiceProcess service;

    private static Result ran(String commands, int readings, boolean will) {
        return new Result(
                commands,
                IntStream.range(0, readings).mapToObj(Integer::toString).toList(),
                will);
    }

    @Test
    void aDeviceFaresNoWorseThanAtAPlainBroker(@TempDir Path directory) throws Exception {
        python = Programs.pythonWithPaho();
        Path passwords = passwordFile(
                directory,
                Stream.of(independent, duringAnOutage, afterQueueChanges, List.of(expiry, restarts, twoCrashes)));
        try (Mosquitto alone = broker();
                Mosquitto beside = broker()) {
            plain = alone;
            local = beside;
            String file = guideFile(passwords);
            ServiceProcess.Builder builder = ServiceProcess.builder(
                            "plain-broker-comparison", directory.resolve("data"))
                    .config(file);
            try (ServiceProcess started = builder.start().awaitReady()) {
                service = started;
                service.queues().awaitConnected("commands");
                await().until(() -> Ports.accepts(listenerPort));
                List<Run> crashing = prepare(List.of(twoCrashes));
                sideBySide(crashing, run -> run.beginCrashing("crash", "crash", "3"));
                play(prepare(independent));
                changeQueues(builder, file);
                stopBrokers();
                play(crashing);
                comparisons.add(() -> assertThat(ServiceProcess.parse(
                                        service.queues().send("GET", "/queue/commands/messages?state=dead", ""))
                                .findValuesAsString("topic"))
                        .containsExactlyInAnyOrder(
                                "devices/broken-link/cmd/1",
                                "devices/crash/cmd/crash",
                                "devices/unmatched/cmd/2",
                                "devices/sleepy/cmd/2",
                                "devices/two-crashes/cmd/crash",
                                "devices/two-crashes/cmd/crash"));
                assertAll(comparisons);
            } finally {
                runs.forEach(Run::close);
            }
        }
    }

    /** mosquitto always gets SIGTERM, because it saves its sessions only then and every 30 minutes. */
    @Test
    void aClientThatSubscribesOnceReceivesAfterARestart(@TempDir Path directory) throws Exception {
        python = Programs.pythonWithPaho();
        List<Situation> killed = subscribingOnce("killed");
        List<Situation> terminated = subscribingOnce("terminated");
        Path passwords = passwordFile(directory, Stream.of(killed, terminated));
        Path sessions = directory.resolve("data/listener-sessions.jsonl");
        try (Mosquitto alone = broker();
                Mosquitto beside = broker()) {
            plain = alone;
            local = beside;
            String file = guideFile(passwords)
                    .replace("rules = [", "rules = [\n{ allow = true, topics = [\"$queue/${username}\"] }");
            List<String> workers = Stream.concat(killed.stream(), terminated.stream())
                    .map(Situation::name)
                    .filter(name -> name.contains("worker"))
                    .toList();
            for (String worker : workers) {
                file += "\nqueues.declare.%1$s.topic_filter = \"devices/%1$s/job/#\"".formatted(worker);
            }
            ServiceProcess.Builder builder = ServiceProcess.builder("subscribing-once", directory.resolve("data"))
                    .config(file);
            try {
                start(builder, workers);
                restartAndPlay(terminated, () -> {
                    service.terminate();
                    start(builder, workers);
                });
                restartAndPlay(killed, () -> {
                    await().untilAsserted(() -> assertThat(sessions)
                            .content()
                            .contains(killed.stream().map(Situation::name).toList()));
                    service.kill();
                    start(builder, workers);
                });
            } finally {
                runs.forEach(Run::close);
                if (service != null) {
                    service.close();
                }
            }
        }
    }

    /** A device and a worker for each protocol. Each worker has a queue with its name. */
    private static List<Situation> subscribingOnce(String prefix) {
        List<Situation> situations = new ArrayList<>();
        for (String version : List.of("3", "5")) {
            String worker = prefix + "-worker-" + version;
            situations.add(new Situation(
                    prefix + "-device-" + version, version + " once cmd/#", run -> run.receives("cmd"), ALL));
            situations.add(new Situation(worker, version + " once $queue/" + worker, run -> run.receives("job"), ALL));
        }
        return situations;
    }

    private void start(ServiceProcess.Builder builder, List<String> workerQueues) {
        service = builder.start().awaitReady();
        service.queues().awaitConnected("commands");
        workerQueues.forEach(service.queues()::awaitConnected);
        await().until(() -> Ports.accepts(listenerPort));
    }

    /** Only the commands are compared, because a server that is killed publishes no will. */
    private void restartAndPlay(List<Situation> situations, Runnable restartService) {
        List<Run> pairs = createRuns(situations);
        sideBySide(pairs, run -> run.device.wake());
        plain.stop();
        plain.start();
        restartService.run();
        sideBySide(pairs, run -> {
            run.device.awaitEvent("listening", 2);
            run.situation.script.accept(run);
            assertThat(String.join(" ", run.device.commands())).isEqualTo(run.situation.atBroker.commands);
        });
        pairs.forEach(Run::close);
        assertAll(comparisons);
    }

    private static Path passwordFile(Path directory, Stream<List<Situation>> situations) throws Exception {
        Path passwords = Files.write(
                directory.resolve("devices.passwd"),
                situations
                        .flatMap(List::stream)
                        .map(situation -> situation.name + ":secret")
                        .toList());
        assertThat(Programs.succeeds(Programs.require("mosquitto_passwd").toString(), "-U", passwords.toString()))
                .isTrue();
        return passwords;
    }

    private String guideFile(Path passwords) {
        return GUIDE.blocks("hocon")
                .get(0)
                .replace("1884", Integer.toString(listenerPort))
                .replace("localhost:1883", local.address())
                .replace("devices.passwd", "\"" + passwords + "\"");
    }

    private static Mosquitto broker() {
        Mosquitto broker = Mosquitto.builder()
                .persistence()
                .maxInflight(1_000)
                .lines("queue_qos0_messages true")
                .build();
        broker.start();
        return broker;
    }

    private void changeQueues(ServiceProcess.Builder builder, String file) {
        String wider = file.replace("rules = [", """
                rules = [
                  { allow = true, topics = ["$queue/desired/devices/${username}/#", "$queue/updates/devices/${username}/#"] }
                  { allow = true, publish = true, topics = ["devices/${username}/log", "devices/${username}/state"] }
                """);
        List<Run> pairs = prepare(afterQueueChanges);
        pairs.stream().filter(run -> run.name.equals("replaced")).forEach(run -> run.device.wake());
        builder.config(wider.replace("declare.settings", "declare.desired")
                + "queues.declare.updates { topic_filter = \"devices/+/update/#\", consumers = devices }");
        for (String queue : List.of("desired", "updates")) {
            await().until(() -> service.queues().exists(queue));
            service.queues().awaitConnected(queue);
        }
        service.queues().delete("settings");
        play(pairs);
    }

    private void stopBrokers() {
        List<Run> pairs = prepare(duringAnOutage);
        List<Run> expiring = prepare(List.of(expiry));
        List<Run> restarting = prepare(List.of(restarts));
        List<Run> commanded = Stream.concat(pairs.stream(), expiring.stream()).toList();
        long stored = service.queues().counts("commands").enqueued();
        commanded.forEach(run -> run.send("cmd", "1", "2", "3"));
        service.queues().await("commands", counts -> counts.enqueued() == stored + 3L * (duringAnOutage.size() + 1));

        plain.stop();
        local.stop();
        restarting.forEach(run -> run.device.perform("announce"));
        List<Run> all = Stream.concat(commanded.stream(), restarting.stream()).toList();
        all.forEach(run -> run.device.perform("wake"));
        for (Run run : expiring) {
            run.device.perform("expiring 3600 log 0");
            run.device.perform("expiring 45 log 1");
        }
        var readings = IntStream.range(0, OUTAGE_SECONDS).iterator();
        await().pollInterval(Duration.ofSeconds(1))
                .atMost(Duration.ofMinutes(5))
                .until(() -> {
                    int reading = readings.nextInt();
                    pairs.forEach(
                            run -> run.device.perform("publish " + run.name.split("-")[0] + " " + reading));
                    if (reading >= OUTAGE_SECONDS - 10) {
                        restarting.forEach(run -> run.device.perform("restart"));
                    }
                    return !readings.hasNext();
                });
        assertThat(service.get("/status").body()).contains("the local broker is unreachable");
        plain.start();
        local.start();
        // A stale reading would otherwise expire unseen, in the session of the application.
        play(expiring);
        await().atMost(Duration.ofMinutes(2))
                .until(() -> service.bridge("readings").path("buffered").asInt(-1) == 0);
        play(Stream.concat(pairs.stream(), restarting.stream()).toList());
        comparisons.add(
                () -> assertThat(service.management("/actuator/prometheus").body())
                        .contains("mqtt_dq_listener_expired_publishes_total 1.0"));
    }

    private List<Run> prepare(List<Situation> situations) {
        List<Run> added = createRuns(situations);
        sideBySide(added, Run::createSessions);
        return added;
    }

    private List<Run> createRuns(List<Situation> situations) {
        int first = runs.size();
        for (Situation situation : situations) {
            runs.add(new Run(situation, plain, plain.port()));
            runs.add(new Run(situation, local, listenerPort));
        }
        return List.copyOf(runs.subList(first, runs.size()));
    }

    private void play(List<Run> pairs) {
        sideBySide(pairs, run -> {
            run.situation.script.accept(run);
            run.compare();
        });
        pairs.forEach(Run::close);
    }

    /** A failure is reported at the end, so that one run shows all situations. */
    private void sideBySide(List<Run> pairs, Consumer<Run> step) {
        List<CompletableFuture<Void>> steps = new ArrayList<>();
        for (Run run : pairs) {
            CompletableFuture<Void> done =
                    CompletableFuture.runAsync(() -> step.accept(run), task -> new Thread(task).start());
            comparisons.add(
                    () -> assertAll(run.name + (run.isAtService() ? " at mqtt-dq" : " at mosquitto"), done::join));
            steps.add(done);
        }
        await().atMost(Duration.ofMinutes(10)).until(() -> steps.stream().allMatch(CompletableFuture::isDone));
    }

    /** One situation at one server. */
    private final class Run {

        final Situation situation;
        final String name;
        final Mosquitto broker;
        final TcpProxy link;
        final PahoDevice device;
        int commandBytes = 1;

        Run(Situation situation, Mosquitto broker, int port) {
            this.situation = situation;
            this.broker = broker;
            name = situation.name;
            link = TcpProxy.to(port);
            // Not a shared subscription, which mosquitto 2.0.11 does not restore after its restart.
            String firmware =
                    isAtService() ? situation.firmware : situation.firmware.replace("$queue/" + name, "job/#");
            device = new PahoDevice(python, name.equals("broken-link") ? link.port() : port, name, firmware);
        }

        boolean isAtService() {
            return broker.equals(local);
        }

        void createSessions() {
            try (WireClient application = application()) {
                Stream.of("data", "log", "status", "end")
                        .forEach(end -> application.subscribe("devices/" + name + "/" + end));
            }
            device.wake();
            device.perform("disconnect");
        }

        /** Its session collects the readings and wills, also through a restart of the broker. */
        private WireClient application() {
            return WireClient.connected(
                    broker.port(),
                    connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                            .clientId("application-" + name)
                            .cleanSession(false));
        }

        void send(String level, String... commands) {
            try (WireClient sender = WireClient.mqtt3(broker.port(), "sender-" + name)) {
                for (String command : commands) {
                    sender.publish(
                            "devices/" + name + "/" + level + "/" + command, command + " ".repeat(commandBytes), 1, 1);
                    sender.nextReply(MqttMessageType.PUBACK, 1);
                }
            }
        }

        void fetchCommands() {
            send("cmd", "1", "2", "3");
            device.wake();
            awaitLastCommand();
        }

        void receives(String level) {
            send(level, "1", "2", "3");
            device.awaitEvent("ran 3", 1, Duration.ofSeconds(30));
        }

        void greets(String level) {
            device.perform("greet " + level + " 0");
            fetchCommands();
        }

        /** Nobody subscribes to the topic, so mosquitto acknowledges and discards it, as it does a denied one. */
        void isDenied() {
            greets("forbidden");
            if (isAtService()) {
                device.awaitEvent("listening", device.count("listening") + 2);
            }
        }

        void listensNowAndThen(String report) {
            send("cmd", "1", "2", "3");
            for (String reading : situation.atBroker.readings) {
                device.perform(report + " " + reading);
            }
            device.wake();
            awaitLastCommand();
        }

        /** The device reconnects once a second, so the fault lasts 40 s. */
        void hasABrokenLink() {
            commandBytes = 2_000;
            send("cmd", "1", "2", "3");
            link.cutEachAfter(TcpProxy.Direction.TO_CLIENT, 1_000);
            device.perform("wake");
            await().atMost(Duration.ofMinutes(3))
                    .during(Duration.ofSeconds(30))
                    .until(() -> link.connections() > 11 && device.commands().isEmpty());
            link.cutAfter(TcpProxy.Direction.TO_CLIENT, Long.MAX_VALUE);
            awaitLastCommand();
        }

        void sleepsWithoutDisconnect() {
            device.wake();
            device.perform("sleep");
            fetchCommands();
        }

        void missesCommandsWhileAsleep() {
            device.wake();
            device.perform("sleep");
            send("cmd", "1", "2");
            device.wake();
            send("cmd", "3");
            awaitLastCommand();
        }

        void wakesBriefly() {
            send("cmd", "1", "2", "3");
            device.wake();
            await().pollInterval(Duration.ofSeconds(1))
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> {
                        if (device.count("ran 3") > 0) {
                            return true;
                        }
                        device.perform("disconnect");
                        device.wake();
                        return false;
                    });
        }

        /** Each earlier connection has left a will, and none may replace the state of the last. */
        void staysOnline() {
            await().atMost(Duration.ofMinutes(2))
                    .during(Duration.ofSeconds(5))
                    .untilAsserted(() -> assertThat(retainedState()).isEqualTo("online"));
            send("cmd", "1", "2", "3");
            awaitLastCommand();
        }

        private String retainedState() {
            try (WireClient reader = WireClient.mqtt3(broker.port(), "reader-" + name)) {
                reader.subscribe("devices/" + name + "/state");
                return WireClient.text(reader.nextPublish());
            }
        }

        void crashes() {
            beginCrashing("crash", "2", "3");
            awaitEndOfCrashes();
        }

        void beginCrashing(String... commands) {
            send("cmd", commands);
            device.perform("wake");
        }

        void awaitEndOfCrashes() {
            if (isAtService()) {
                device.awaitEvent("ran 3", 1, Duration.ofMinutes(6));
            } else {
                device.awaitEvent("ran crash", 25);
            }
        }

        void losesPower() {
            fetchCommands();
            device.close();
        }

        void getsSettingsWhileConnected() {
            send("set", "1", "2", "3");
            awaitLastCommand();
        }

        void readsAnAddedQueue() {
            send("cmd", "1", "2");
            device.wake();
            device.awaitEvent("ran 2", 1);
            send("update", "3");
            awaitLastCommand();
        }

        void awaitLastCommand() {
            device.awaitEvent("ran 3", 1);
        }

        void compare() {
            Result expected = situation.atBroker;
            if (isAtService() && situation.difference != null) {
                assertThat(RULES.text()).contains("\n| " + situation.difference.row);
                expected = situation.difference.expected;
            }
            List<String> commands = device.commands();
            List<String> readings = new ArrayList<>();
            boolean will = false;
            try (WireClient application = application()) {
                boolean marked = false;
                while (true) {
                    // The marker follows what is expected, and so reveals anything beyond that.
                    if (!marked && readings.size() >= expected.readings.size() && (will || !expected.will)) {
                        application.publish("devices/" + name + "/end", "end", 0, 0);
                        marked = true;
                    }
                    MqttPublishMessage message = application.nextPublish();
                    String text = WireClient.text(message);
                    if (text.equals("end")) {
                        break;
                    } else if (text.equals("offline")) {
                        will = true;
                    } else {
                        readings.add(text);
                    }
                }
            }
            assertThat(String.join(" ", commands)).as("commands").matches(expected.commands);
            assertThat(readings).as("readings").isEqualTo(expected.readings);
            assertThat(will).as("will").isEqualTo(expected.will);
        }

        void close() {
            device.close();
            link.close();
        }
    }
}
