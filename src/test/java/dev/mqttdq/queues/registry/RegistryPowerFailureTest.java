package dev.mqttdq.queues.registry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.validation.MessageQueueReader;
import dev.mqttdq.queues.registry.RegistryFile.Content;
import dev.mqttdq.store.disk.log.SimulatedDisk;
import dev.mqttdq.testkit.InMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A large registry has two files. A kill or power failure must leave the state before or after the current change. */
@Tag("slow")
@Tag("ci")
class RegistryPowerFailureTest {

    private static final MessageQueuesSettings CONFIGURED = TestSettings.of(MessageQueuesSettings.class, Map.of());
    private static final MessageQueueSettings TEMPLATE =
            MessageQueueReader.created(Map.of("name", "template", "topic_filter", "t"), CONFIGURED);

    private final TreeMap<String, QueueDefinition> queues = new TreeMap<>();
    private int sequence;
    private boolean alive;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 10);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void confirmedChangesSurvive(long seed, @TempDir(factory = InMemory.class) Path directory) throws IOException {
        SimulatedDisk.assumeSupported();
        Random random = new Random(new Random(seed).nextLong());
        Path data = Files.createDirectory(directory.resolve("data"));
        SimulatedDisk disk = new SimulatedDisk(data, Files.createDirectory(directory.resolve("links")), random);
        RegistryFile file = new RegistryFile(disk.catalog(), "registry.json");
        IntStream.range(0, 110).forEach(i -> put("id-" + sequence));
        file.write(content());
        // A change that a kill has interrupted is not confirmed, so a later power failure may still undo it.
        Set<List<String>> possible = new HashSet<>(Set.of(names(content())));

        for (int run = 0; run < 20; run++) {
            alive = true;
            disk.beforeSync(1 + random.nextInt(20), () -> {
                alive = false;
                if (random.nextInt(4) == 0) {
                    disk.endProcess();
                } else {
                    disk.failPower();
                }
            });
            do {
                Content before = content();
                change(file, random);
                if (alive && !before.equals(content())) {
                    possible.clear();
                }
                possible.add(names(content()));
            } while (alive);
            disk.reboot();

            file = new RegistryFile(disk.catalog(), "registry.json");
            Content recovered = file.read(CONFIGURED, null);
            assertThat(names(recovered)).as("run %d", run).isIn(possible);
            queues.clear();
            queues.putAll(recovered.queues());
        }
    }

    /** Renames and deletes the newest queue, because it is the most likely one to be in the file of additions. */
    private void change(RegistryFile file, Random random) {
        switch (random.nextInt(6)) {
            case 0 -> {
                queues.pollLastEntry();
                file.write(content());
            }
            case 1 -> {
                put(queues.pollLastEntry().getValue().id());
                file.write(content());
            }
            case 2 -> file.mergeAdditions();
            default -> {
                QueueDefinition created = put("id-" + sequence);
                file.add(content(), List.of(created));
            }
        }
    }

    private QueueDefinition put(String id) {
        String name = "q%05d".formatted(sequence++);
        QueueDefinition queue = new QueueDefinition(TEMPLATE.named(name, TEMPLATE.topicFilter()), id, false);
        queues.put(name, queue);
        return queue;
    }

    private Content content() {
        return new Content(new TreeMap<>(queues), null);
    }

    private static List<String> names(Content content) {
        return content.queues().values().stream()
                .map(queue -> queue.name() + "=" + queue.id())
                .toList();
    }
}
