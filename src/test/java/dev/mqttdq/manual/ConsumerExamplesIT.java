package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.UserShell;
import dev.mqttdq.testkit.WireClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The manual's consumers with a short keep-alive, and with jobs that each last until the test creates a file. */
@Tag("slow")
class ConsumerExamplesIT {

    private static final ManualPage PAGE = ManualPage.read(Path.of("docs/queues/consuming.md"));

    @TempDir
    Path directory;

    @Test
    void mqttJs() throws Exception {
        Path link = Files.createSymbolicLink(directory.resolve("node_modules"), Programs.mqttJsModules());
        String job = "console.log(`${topic} ${payload}`);";
        String wait = "while (!existsSync(`done-${payload}`)) await new Promise(done => setTimeout(done, 20));";
        try {
            consume(
                    "node",
                    "consumer.mjs",
                    "import {existsSync} from 'node:fs';\n"
                            + PAGE.blocks("js").get(0).replace(job, job + wait));
        } finally {
            Files.delete(link);
        }
    }

    @Test
    void paho() throws Exception {
        String job = "print(topic, payload.decode(), flush=True)";
        String wait = "\n    while not os.path.exists('done-' + payload.decode()): time.sleep(0.02)";
        consume(
                Programs.pythonWithPaho().toString(),
                "consumer.py",
                "import os, time\n" + PAGE.blocks("python").get(0).replace(job, job + wait));
    }

    /** Ten prefetched jobs take longer than the timeout, and each of the first workers is stopped during a job. */
    @ParameterizedTest
    @ValueSource(strings = {"js", "python"})
    void aRollingDeploymentRunsEachJobOnce(String language) throws Exception {
        int port = Ports.free();
        boolean js = language.equals("js");
        String interpreter = js ? "node" : Programs.pythonWithPaho().toString();
        Path program = Files.writeString(
                directory.resolve(js ? "consumer.mjs" : "consumer.py"),
                PAGE.blocks(language)
                        .get(0)
                        .replace("1884", "" + port)
                        .replace("localhost", "127.0.0.1")
                        .replace("${payload}`);", "${payload}`); await new Promise(done => setTimeout(done, 1000));")
                        .replace("decode(), flush=True)", "decode(), flush=True); import time; time.sleep(1)"));
        Path modules = Files.createSymbolicLink(directory.resolve("node_modules"), Programs.mqttJsModules());
        Path started = directory.resolve("started.txt");
        ProcessBuilder worker = new ProcessBuilder(interpreter, program.toString())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(started.toFile()));
        List<Process> workers = new ArrayList<>();
        try (ServiceProcess service = service(
                                language, port, "ack_timeout = 4s, max_deliveries = 3, unsubscribe_grace = 30s")
                        .packaged()
                        .start()
                        .awaitReady();
                WireClient publisher = WireClient.mqtt5(port, "publisher")) {
            IntStream.rangeClosed(1, 40).forEach(job -> publisher.publish("orders/" + job, "" + job, 1, job));
            workers.addAll(List.of(worker.start(), worker.start()));
            service.queues().await("orders", counts -> counts.subscribers() == 2 && counts.acked() >= 6);
            workers.forEach(Process::destroy);
            workers.addAll(List.of(worker.start(), worker.start()));
            service.queues().await("orders", counts -> counts.acked() == 40 && counts.subscribers() == 2);
            workers.subList(2, 4).forEach(Process::destroy);

            await().until(() -> workers.stream().noneMatch(Process::isAlive));
            assertThat(workers).extracting(Process::exitValue).containsOnly(0);
            assertThat(Files.readAllLines(started)).hasSize(40).doesNotHaveDuplicates();
        } finally {
            workers.forEach(Process::destroyForcibly);
            Files.delete(modules);
        }
    }

    private ServiceProcess.Builder service(String name, int port, String queueSettings) {
        return ServiceProcess.builder(name, directory.resolve("data")).config("""
                queues.declare.orders { source = listener, topic_filter = "orders/#", %s }
                listener {
                  port = %d, allow_anonymous = true, users.worker = "{noop}secret"
                  rules = [{ allow = true, topics = ["$queue/#"] }, { allow = true, publish = true, topics = ["#"] }]
                }
                """.formatted(queueSettings, port));
    }

    private void consume(String interpreter, String file, String program) throws Exception {
        int port = Ports.free();
        ServiceProcess.Builder builder = service(file, port, "").inside();
        try (TcpProxy link = TcpProxy.to(port);
                UserShell shell = new UserShell(directory, Map.of())) {
            Files.writeString(
                    directory.resolve(file),
                    program.replace("1884", "" + link.port())
                            .replace("localhost", "127.0.0.1")
                            .replaceAll("(keepalive\\W+)60", "$14"));
            try (ServiceProcess service = builder.start().awaitReady();
                    WireClient publisher = WireClient.connected(port, connect -> connect.clientId("publisher"))) {
                for (int job = 1; job <= 5; job++) {
                    publisher.publish("orders/" + job, "" + job, 1, job);
                }
                shell.startJobs(interpreter + " " + file + " > started.txt &\n");
                awaitStarted(1);
                // The listener closes this one after more than twice the consumer's keep-alive.
                try (WireClient silent = WireClient.connected(
                        port, connect -> connect.clientId("silent").keepAlive(6))) {
                    silent.awaitClose();
                }
                finish(1, service);
                assertThat(link.connections()).isOne();

                link.cut();
                service.queues().await("orders", counts -> counts.delivered() == 5 + 4);
                Files.createFile(directory.resolve("done-2"));
                awaitStarted(3);
                assertStillQueued(service, "orders/3", "orders/4", "orders/5");
            }
            try (ServiceProcess service = builder.start().awaitReady()) {
                service.queues().await("orders", counts -> counts.delivered() >= 3);
                Files.createFile(directory.resolve("done-3"));
                awaitStarted(4);
                assertStillQueued(service, "orders/4", "orders/5");

                Files.createFile(directory.resolve("done-4"));
                Files.createFile(directory.resolve("done-5"));
                service.queues().await("orders", counts -> counts.messages() == 0);
            }
        }
    }

    private void finish(int job, ServiceProcess service) throws IOException {
        Files.createFile(directory.resolve("done-" + job));
        service.queues().await("orders", counts -> counts.acked() == job);
        awaitStarted(job + 1);
    }

    private void awaitStarted(int job) {
        await().untilAsserted(() ->
                assertThat(directory.resolve("started.txt")).content().contains("orders/" + job));
    }

    private static void assertStillQueued(ServiceProcess service, String... topics) {
        await("the late PUBACK has arrived")
                .until(() -> service.json("/listener?search=worker")
                                .at("/connections/0/consumed")
                                .asInt(0)
                        > 0);
        assertThat(ServiceProcess.parse(service.queues().send("GET", "/queue/orders/messages", ""))
                        .findValuesAsString("topic"))
                .contains(topics);
    }
}
