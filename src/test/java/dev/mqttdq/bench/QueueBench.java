package dev.mqttdq.bench;

import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.springframework.util.FileSystemUtils;

/** Measures message queues, by default on a 256 MB heap. {@code bench/README.md} lists the arguments. */
final class QueueBench {

    private QueueBench() {}

    public static void main(String[] args) throws Exception {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(5));
        String mode = args.length > 0 ? args[0] : "rates";
        OptionalInt size =
                Stream.of(args).skip(1).limit(1).mapToInt(Integer::parseInt).findFirst();
        Path directory = Files.createTempDirectory("queue-bench");
        try {
            Pauses pauses = new Pauses(directory, args.length > 2 ? Launch.valueOf(args[2]) : null);
            switch (mode) {
                case "rates" -> new QueueRatesBench(directory, size.orElse(20_000)).besideRabbitMq();
                case "groups" -> new QueueRatesBench(directory, size.orElse(50_000)).withGroups();
                case "outcomes" -> new QueueRatesBench(directory, size.orElse(50_000)).withOutcomes();
                case "release" -> new QueueRatesBench(directory, size.orElse(50_000)).besideLastRelease();
                case "fleet" -> new DeviceQueuesBench(directory, size.orElse(100_000)).fleet(pauses);
                case "create" -> new DeviceQueuesBench(directory, size.orElse(500)).create();
                case "idle" -> new DeviceQueuesBench(directory, size.orElse(1_000)).idle();
                case "connected" -> new ConnectedFleetBench(directory, size.orElse(18_000)).connected(pauses);
                case "commands" -> new ConnectedFleetBench(directory, size.orElse(18_000)).besideRabbitMq();

                case "users" -> new ConnectedFleetBench(directory, size.orElse(100_000)).passwordFile();
                default ->
                    throw new IllegalArgumentException("Unknown mode '" + mode + "'; bench/README.md lists the modes");
            }
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    static ServiceProcess.Builder service(Path data, int port, String config) {
        return ServiceProcess.builder("queue-bench-" + data.getFileName(), data)
                .program(Launch.java(List.of("-Xmx256m")))
                .config("""
    listener {
      port = %d
      allow_anonymous = true
      rules = [{ allow = true, topics = ["$queue/#", "#"] }, { allow = true, publish = true, topics = ["#"] }]
    }
    """.formatted(port) + config);
    }

    static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    /** Runs a task on a thread of its own, which does not keep a failed benchmark alive. */
    static <T> Future<T> inBackground(Callable<T> task) {
        FutureTask<T> result = new FutureTask<>(task);
        Thread thread = new Thread(result);
        thread.setDaemon(true);
        thread.start();
        return result;
    }
}
