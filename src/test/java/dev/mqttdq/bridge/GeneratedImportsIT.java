package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cli.mosquitto.MosquittoImport;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs generated sets of {@code topic} lines through mosquitto's bridge and through their import, and compares what
 * arrives. Each set is a connection with its own first topic level. {@code -Dimport.seed} selects other sets.
 */
@Tag("slow")
@RequiresPrograms("mosquitto")
class GeneratedImportsIT {

    private static final long SEED = Long.getLong("import.seed", 1);
    private static final int SETS = 20;
    private static final int ROUNDS = 3;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final List<String> PREFIXES = List.of("", "a/", "b/");
    private static final List<String> PATTERNS = List.of("#", "#", "x/#", "+/y", "x/y", "a/#");
    private static final List<String> TOPICS = List.of("x/y", "x/z", "a/y", "a/x/y");

    private record Line(String pattern, String direction, String local, String remote) {

        /** The import warns that it forwards a copy for each of these. */
        boolean competesWith(Line other) {
            List<String> directions = List.of(direction, other.direction);
            return (!directions.contains("in") && overlap(local + pattern, other.local + other.pattern))
                    || (!directions.contains("out") && overlap(remote + pattern, other.remote + other.pattern));
        }

        private static boolean overlap(String one, String other) {
            return new FilterLevels(one).overlaps(new FilterLevels(other));
        }
    }

    @Test
    void theSameMessagesArrive(@TempDir Path directory) throws IOException {
        Random random = new Random(SEED);
        List<List<String>> sets =
                IntStream.range(0, SETS).mapToObj(set -> generate(set, random)).toList();
        List<String> expected = throughMosquitto(sets);

        try (Mosquitto cloud = Mosquitto.started();
                Mosquitto site = Mosquitto.started()) {
            List<String> lines = new ArrayList<>(List.of("listener " + site.port()));
            IntStream.range(0, SETS).forEach(set -> lines.addAll(connection(set, cloud, sets.get(set))));
            String imported = MosquittoImport.convert(Files.write(directory.resolve("mosquitto.conf"), lines))
                    .replace("localhost", "127.0.0.1");
            try (InProcessService service = InProcessService.start(directory, imported);
                    End atSite = new End("site", site);
                    End inCloud = new End("cloud", cloud)) {
                ConfigurationLoader.ofFile(directory.resolve("bridges.conf"), null, name -> null)
                        .bridges()
                        .keySet()
                        .forEach(service.status()::awaitOk);
                // Each bridge keeps its order, so an echo of one round arrives before the next round is complete.
                for (int round = 0; round < ROUNDS; round++) {
                    int current = round;
                    atSite.publish(round);
                    inCloud.publish(round);
                    await().atMost(TIMEOUT)
                            .untilAsserted(() -> assertThat(arrivals(current, atSite, inCloud))
                                    .as("seed %d: %s", SEED, sets)
                                    .containsAll(expected));
                }

                List<String> actual = arrivals(0, atSite, inCloud);
                for (int set = 0; set < SETS; set++) {
                    assertThat(ofSet(set, actual))
                            .as("seed %d: %s", SEED, sets.get(set))
                            .containsExactlyInAnyOrderElementsOf(ofSet(set, expected));
                }
            }
        }
    }

    private static List<String> ofSet(int set, List<String> arrivals) {
        return arrivals.stream()
                .filter(arrival -> arrival.contains(" " + set + "/"))
                .toList();
    }

    private static List<String> generate(int set, Random random) {
        List<Line> lines = new ArrayList<>();
        for (String direction : List.of("in", "out", pick(List.of("in", "out", "both", "both"), random))) {
            Line line = new Line(
                    pick(PATTERNS, random),
                    direction,
                    set + "/" + pick(PREFIXES, random),
                    set + "/" + pick(PREFIXES, random));
            if (lines.stream().noneMatch(line::competesWith)) {
                lines.add(line);
            }
        }
        return lines.stream()
                .map(line -> String.join(" ", "topic", line.pattern, line.direction, "1", line.local, line.remote))
                .toList();
    }

    private static String pick(List<String> values, Random random) {
        return values.get(random.nextInt(values.size()));
    }

    /** By default, mosquitto unsubscribes from the filter of an out line, even if an earlier in line needs it. */
    private static List<String> connection(int set, Mosquitto cloud, List<String> topics) {
        return Stream.concat(
                        Stream.of(
                                "connection c" + set,
                                "address " + cloud.address(),
                                "notifications false",
                                "bridge_attempt_unsubscribe false"),
                        topics.stream())
                .toList();
    }

    /** A marker follows the messages on each connection, in both directions. */
    private static List<String> throughMosquitto(List<List<String>> sets) {
        try (Mosquitto cloud = Mosquitto.started()) {
            List<String> lines = new ArrayList<>();
            for (int set = 0; set < SETS; set++) {
                lines.addAll(connection(set, cloud, sets.get(set)));
                lines.addAll(List.of("topic marker/site out 1", "topic marker/cloud in 1"));
            }
            try (Mosquitto site =
                    Mosquitto.builder().lines(lines.toArray(String[]::new)).build()) {
                site.start();
                await().atMost(TIMEOUT)
                        .until(() -> cloud.log()
                                        .lines()
                                        .filter(line -> line.contains("marker/cloud (QoS"))
                                        .count()
                                >= SETS);
                try (End atSite = new End("site", site);
                        End inCloud = new End("cloud", cloud)) {
                    atSite.publish(0);
                    inCloud.publish(0);
                    for (int round = 1; round <= ROUNDS; round++) {
                        atSite.sendMarker(inCloud, round);
                        inCloud.sendMarker(atSite, round);
                    }
                    return arrivals(0, atSite, inCloud);
                }
            }
        }
    }

    private static List<String> arrivals(int round, End... ends) {
        String prefix = "round " + round;
        return Stream.of(ends)
                .flatMap(end -> end.subscriber.log().arrivals().stream()
                        .filter(arrival -> arrival.text().startsWith(prefix))
                        .map(arrival -> end.name + " " + arrival.topic()
                                + arrival.text().substring(prefix.length())))
                .toList();
    }

    /** The clients at one broker. */
    private record End(String name, Subscriber subscriber, Publisher publisher) implements AutoCloseable {

        End(String name, Mosquitto broker) {
            this(name, Subscriber.to(broker, "#"), Publisher.to(broker));
        }

        void publish(int round) {
            for (int set = 0; set < SETS; set++) {
                for (String prefix : PREFIXES) {
                    for (String rest : TOPICS) {
                        String topic = set + "/" + prefix + rest;
                        String payload = "round " + round + " from " + name + " " + topic;
                        publisher.publish(
                                topic, payload.getBytes(StandardCharsets.UTF_8), 1, false, new MqttProperties());
                    }
                }
            }
            publisher.awaitAcknowledged();
        }

        void sendMarker(End to, int round) {
            publisher.publish("marker/" + name, 1);
            await().atMost(TIMEOUT)
                    .until(() -> to.subscriber.log().arrivals("marker/" + name).size() >= round * SETS);
        }

        @Override
        public void close() {
            publisher.close();
            subscriber.close();
        }
    }
}
