package dev.mqttdq.bench;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs and measures the programs that several benchmarks use. */
final class Processes {

    static final Duration PATIENCE = Duration.ofMinutes(3);

    private Processes() {}

    static Duration processorTime(long pid) {
        return ProcessHandle.of(pid)
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow();
    }

    static ProcessBuilder client(String program, Mosquitto broker, String... arguments) {
        List<String> line = new ArrayList<>(List.of(program, "-p", Integer.toString(broker.port()), "-q", "1"));
        line.addAll(List.of(arguments));
        return new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT);
    }

    /** The retained message shows that the subscription exists. */
    static Process subscribe(Mosquitto remote, int messages, Path arrivals) throws Exception {
        awaitSuccess(client("mosquitto_pub", remote, "-t", "fwd/ready", "-r", "-m", "1")
                .start());
        Process subscriber = client(
                        "mosquitto_sub", remote, "-t", "fwd/#", "-F", "%U", "-C", Integer.toString(messages + 1))
                .redirectOutput(arrivals.toFile())
                .start();
        await().atMost(PATIENCE).until(() -> Files.size(arrivals) > 0);
        return subscriber;
    }

    static void awaitSuccess(Process process) throws IOException, InterruptedException {
        if (!process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new IOException("a program did not end within " + PATIENCE.toMinutes() + " minutes");
        }
        if (process.exitValue() != 0) {
            throw new IOException("a program ended with exit code " + process.exitValue());
        }
    }
}
