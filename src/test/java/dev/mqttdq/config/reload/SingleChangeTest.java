package dev.mqttdq.config.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.ConfigFormat;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.edit.ConfigurationWriter;
import dev.mqttdq.config.edit.ConfigurationWriter.Mode;
import dev.mqttdq.config.source.ConfigFileFormats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A generated file that is read through the API and saved with one change differs in exactly that setting. */
class SingleChangeTest {

    /** The key as the API shows it, a value in the file, and another value. Keys with ! are always in the file. */
    private static final List<List<String>> SETTINGS =
            """
            !remotes.r.server | "one:1883" | "two:1883"
            !remotes.url.server | "mqtts://three"
            !remotes.url.username | "${node}" | other
            remotes.url.password | "${EMQXDQ_PASSWORD}" | other
            remotes.r.keepalive_s | 30 | 31
            !bridges.b.remote | r
            !bridges.b.filter_topic | ["a/#", b] | "c/#"
            !bridges.b.remote_topic | "${node}/${topic}" | up
            bridges.b.max_inflight | 10 | 20
            bridges.b.pool_size | 4 | 2
            bridges.b.queue.max_age | 7 days | 1d
            bridges.b.queue.store_qos0 | on | false
            bridges.b.queue.max_total_bytes | 2048MB | 3GB
            queues.max_queue_count | 100 | 7
            !queues.declare.q.topic_filter | t
            queues.declare.q.max_deliveries | 3 | 4
            queues.listener.port | 1900 | 1901
            queues.listener.allow_anonymous | no | true
            queues.listener.max_session_expiry | 2h | 60000
            queues.listener.users.a | "{noop}a" | "{noop}x"
            queues.listener.users.b | "{noop}b" | "{noop}y"
            queues.listener.rules | [{ allow = true, topics = ["$queue/q"] }]
            local.keepalive_s | 20
            traffic.count_topics | true
            defaults | v2
            """.lines().map(line -> List.of(line.split(" \\| "))).toList();

    @TempDir
    private Path directory;

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("single-change.seeds", 25));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aSaveChangesOneSetting(int seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        String name = List.of("c.conf", "c.conf", "c.conf", "c.yaml", "c.json").get(random.nextInt(5));
        String hocon = generate(random);
        String before = name.equals("c.conf")
                ? hocon
                : ConfigFileFormats.render(name, ConfigFileFormats.parse("c.conf", hocon));
        Path file = Files.writeString(directory.resolve(name), before);
        List<List<String>> changeable =
                SETTINGS.stream().filter(setting -> setting.size() == 3).toList();
        List<String> changed = changeable.get(random.nextInt(changeable.size()));
        String key = changed.get(0).replace("!", "");
        Map<String, Object> edit = ConfigFileFormats.parse("c.conf", key + " = " + changed.get(2));
        ConfigurationLoader loader = ConfigurationSources.hocon("")
                .variable("EMQXDQ_PASSWORD", "hunter2")
                .property("mqtt-dq.config-file", file.toString())
                .property("mqtt-dq.bridges.b.max_publish_retries", "9")
                .loader();

        try (ConfigurationService service = new ConfigurationService(
                loader, Executors.newSingleThreadScheduledExecutor(), InstantSource.system())) {
            Map<String, Object> shown = EffectiveConfiguration.of(service.state());
            // The web UI does not show the queues.
            boolean fromUi = random.nextBoolean();
            if (fromUi) {
                shown.remove("queues");
            }
            new ConfigurationWriter(loader, service)
                    .write(
                            ConfigFileFormats.render("body.json", SettingsTree.merged(shown, edit)),
                            ConfigFormat.HOCON,
                            Optional.empty(),
                            fromUi ? Mode.MERGE : Mode.REPLACE);
        }

        String after = Files.readString(file);
        assertThat(settings(ConfigFileFormats.parse(name, after)))
                .as("%s in%n%s", key, before)
                .isEqualTo(SettingsTree.merged(settings(ConfigFileFormats.parse(name, before)), settings(edit)));
        if (name.equals("c.conf")) {
            List<String> kept = after.lines().toList();
            assertThat(before.lines().filter(line -> !kept.contains(line)))
                    .as(after)
                    .hasSizeLessThanOrEqualTo(1);
            assertThat(after.split("# note", -1)).hasSameSizeAs(before.split("# note", -1));
        }
    }

    private static Map<String, Object> settings(Map<String, Object> tree) {
        return SettingsTree.of(Settings.OF_FILE, tree);
    }

    /** Mixes blocks and dotted keys, both places of the listener, and snake and kebab case. */
    private static String generate(SplittableRandom random) {
        Map<String, String> blocks = new LinkedHashMap<>();
        for (List<String> setting : SETTINGS) {
            if (setting.get(0).startsWith("!") || random.nextInt(3) > 0) {
                String key = setting.get(0)
                        .replace("!", "")
                        .replace("queues.listener", random.nextBoolean() ? "listener" : "queues.listener")
                        .replace('_', random.nextInt(4) == 0 ? '-' : '_');
                int dot = key.lastIndexOf('.', random.nextInt(key.length()));
                String line = "  %s = %s # note %d\n"
                        .formatted(key.substring(dot + 1), setting.get(1), SETTINGS.indexOf(setting));
                blocks.merge(key.substring(0, Math.max(0, dot)), line, String::concat);
            }
        }
        StringBuilder text = new StringBuilder();
        blocks.forEach((block, lines) -> text.append(block.isEmpty() ? lines : block + " {\n" + lines + "}\n"));
        return text.toString();
    }
}
