package dev.mqttdq.message;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicTemplateTest {

    @ParameterizedTest
    @CsvSource({
        "fwd/${topic}, a/b, fwd/a/b",
        "${topic}, a/b, a/b",
        "fixed, a/b, fixed",
        "${topic}/${topic}, a, a/a",
        "x/${topic}/y, '', x//y",
        // Neither side means anything but itself.
        "x/${topic}, $1/\\0, x/$1/\\0",
        "\\$1/${topic}, a, \\$1/a",
        // One pass: what was put in is not looked at again.
        "${topic}, ${topic}, ${topic}",
        "${topic}/z, ${topic}, ${topic}/z",
        "$${topic}}, a, $a}",
        // Only the exact placeholder.
        "${Topic}/$topic/${ topic }/{topic}, a, ${Topic}/$topic/${ topic }/{topic}",
        "${qos}/${HOME}/${topic}, a, ${qos}/${HOME}/a"
    })
    void replacesItsPlaceholderLiterally(String template, String topic, String expected) {
        assertThat(new TopicTemplate(template).apply(topic)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "devices/${topic.3}/telemetry/${topic.4}, plant/line2/press7/temp, devices/press7/telemetry/temp",
        "site7/${topic.3..}, plant/line2/press7/temp, site7/press7/temp",
        "site7/${topic.3..}/end, plant/line2, site7/end",
        "site7/${topic.3..}, plant/line2/, site7/",
        "${topic.1}/${topic.2..}, a/, a/",
        "${topic.2}${topic.3..}, a/b, b",
        "x/${topic.2}/y, a//c, x//y",
        "${topic.2}-${topic.1}, /b, b-",
        "${topic.1}/${topic.2}, ${topic.2}/b, ${topic.2}/b",
        "${topic.0}/${topic.01}/${topic.1.}, a, ${topic.0}/${topic.01}/${topic.1.}"
    })
    void rewritesLevels(String template, String topic, String expected) {
        assertThat(new TopicTemplate(template).apply(topic)).isEqualTo(expected);
    }

    @Test
    void namesAMissingLevel() {
        assertThat(new TopicTemplate("${topic.1}/${topic.3}/${topic.9..}").problemWith("a/b"))
                .contains("no level 3");
    }

    /** Builds each template together with its result, level by level. */
    @Test
    void randomTemplatesAgreeWithAModel() {
        Random random = new Random(1);
        for (int run = 0; run < 5_000; run++) {
            List<String> levels = randomLevels(random, List.of("a", "b", "", "$1", "${topic}", "${topic.1}", "\\"));
            StringBuilder template = new StringBuilder("t");
            List<String> expected = new ArrayList<>(List.of("t"));
            boolean missing = false;
            for (int part = random.nextInt(5); part > 0; part--) {
                int level = 1 + random.nextInt(5);
                List<String> rest = levels.stream().skip(level - 1L).toList();
                if (random.nextBoolean()) {
                    template.append("/${topic.").append(level).append("..}");
                    expected.addAll(rest);
                } else {
                    template.append("/${topic.").append(level).append("}");
                    missing |= rest.isEmpty();
                    expected.add(rest.isEmpty() ? "${topic." + level + "}" : rest.get(0));
                }
            }
            TopicTemplate parsed = new TopicTemplate(template.toString());
            String topic = String.join("/", levels);

            assertThat(parsed.apply(topic)).as("%s of %s", parsed, topic).isEqualTo(String.join("/", expected));
            assertThat(parsed.problemWith(topic) != null)
                    .as("%s of %s", parsed, topic)
                    .isEqualTo(missing);
        }
    }

    @Test
    void theResultsForAFilterIncludeThoseOfEachOfItsTopics() {
        Random random = new Random(2);
        for (int run = 0; run < 5_000; run++) {
            List<String> levels = randomLevels(random, List.of("a", "b"));
            List<String> filter = new ArrayList<>(levels.subList(0, random.nextInt(levels.size() + 1)));
            filter.replaceAll(level -> random.nextBoolean() ? "+" : level);
            filter.add("#");
            TopicTemplate template = new TopicTemplate(
                    "t/${topic.%d}/${topic.%d..}".formatted(1 + random.nextInt(4), 1 + random.nextInt(5)));
            String topic = String.join("/", levels);

            if (template.problemWith(topic) == null) {
                assertThat(template.applyToFilter(String.join("/", filter)))
                        .as("%s of %s in %s", template, topic, filter)
                        .anyMatch(result -> new TopicFilter(result).matches(template.apply(topic)));
            }
        }
    }

    private static List<String> randomLevels(Random random, List<String> choices) {
        return random.ints(1 + random.nextInt(6), 0, choices.size())
                .mapToObj(choices::get)
                .toList();
    }
}
