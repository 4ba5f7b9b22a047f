package dev.mqttdq.config.edit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.source.HoconFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HoconEditorTest {

    private static final Map<String, Object> LISTENER = Map.of(
            "port", 1884,
            "users", Map.of("worker", "secret"),
            "rules", List.of(Map.of("allow", true, "topics", List.of("$queue/jobs"))));

    @ParameterizedTest
    @ValueSource(
            strings = {
                "defaults = v2\n",
                "defaults = v2\nqueues {\n  enable = true\n}\n",
                "queues.enable = true\n",
                "{\n  defaults = v2\n}\n"
            })
    void aNewBlockAddsNoBlankLines(String file) {
        Map<String, Object> wanted =
                Map.of("defaults", "v2", "listener", LISTENER, "queues", Map.of("enable", true, "listener", LISTENER));

        String edited = HoconEditor.edit(file, wanted).orElseThrow();

        assertThat(HoconFormat.parse(edited)).isEqualTo(wanted);
        assertThat(edited.lines()).noneMatch(String::isBlank);
    }

    @Test
    void aNewBlockIsIndentedLikeItsNeighbours() {
        Map<String, Object> wanted = Map.of("queues", Map.of("enable", true, "listener", Map.of("port", 1884)));

        assertThat(HoconEditor.edit("queues {\n  enable = true\n}\n", wanted))
                .contains("queues {\n  enable = true\n  listener : {\n    port=1884\n  }\n}\n");
    }
}
