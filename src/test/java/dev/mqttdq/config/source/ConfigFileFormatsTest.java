package dev.mqttdq.config.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.ConfigFormat;
import dev.mqttdq.config.InvalidConfigurationException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigFileFormatsTest {

    @Test
    void quotedPlaceholdersStayAndUnquotedOnesAreHocon() throws Exception {
        Map<String, Object> tree =
                ConfigFileFormats.parse("x.conf", "a = \"${topic}\", b = one, c = ${b}\"-${b}\", d = ${?HOME}");

        assertThat(tree).isEqualTo(Map.of("a", "${topic}", "b", "one", "c", "one-${b}"));
    }

    @Test
    void unquotedPlaceholderNeverReachesTheEnvironment() {
        assertThat(System.getenv("PATH")).isNotEmpty();
        assertThatThrownBy(() -> ConfigFileFormats.parse("x.conf", "a = 1\nb = ${PATH}"))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("line 2")
                .hasMessageContaining("write \"${EMQXDQ_PATH}\" with the quotes");
    }

    @ParameterizedTest
    @CsvSource({"x.yaml", "x.YML"})
    void readsYamlByItsExtension(String name) throws Exception {
        assertThat(ConfigFileFormats.parse(name, "bridges:\n  a:\n    filter_topic: x/${topic}\n"))
                .isEqualTo(Map.of("bridges", Map.of("a", Map.of("filter_topic", "x/${topic}"))));
    }

    @ParameterizedTest
    @CsvSource({"x.hocon", "x.conf", "x.json", "x", "x.txt"})
    void readsJsonAsHocon(String name) throws Exception {
        assertThat(ConfigFileFormats.parse(name, "{\"a\": {\"b\": \"${topic}\"}}"))
                .isEqualTo(Map.of("a", Map.of("b", "${topic}")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "include \"/etc/passwd\"",
                "include file(\"/etc/passwd\")",
                "include url(\"file:///etc/passwd\")",
                "include classpath(\"application.yaml\")",
                "a { include required(file(\"/etc/passwd\")) }",
            })
    void refusesIncludes(String text) {
        assertThatThrownBy(() -> ConfigFileFormats.parse("x.conf", text))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageEndingWith("x.conf: must not include other files");
    }

    @ParameterizedTest
    @CsvSource({
        "x.conf,a { password = hunter2 hunter2: }",
        "x.conf,a { password = \"hunter2 }",
        "x.conf,a { password = [hunter2 }",
        "x.yaml,a: {password: hunter2",
        "x.yaml,'a: hunter2: x'",
        "x.yaml,'hunter2'",
        "x.yaml,'[hunter2]'",
        "x,'a: hunter2: x {'",
    })
    void neverQuotesTheText(String name, String text) {
        assertThatThrownBy(() -> ConfigFileFormats.parse(name, text))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void yamlWithoutItsExtensionIsRefusedWithTheRemedy() {
        assertThatThrownBy(() -> ConfigFileFormats.parse("bridges", "bridges:\n  a:\n    remote: r\n"))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("a YAML file needs the extension .yaml");
    }

    @ParameterizedTest
    @CsvSource({
        "application/yaml,YAML",
        "text/x-yaml; charset=utf-8,YAML",
        "application/merge-patch+json,HOCON",
        "application/hocon,HOCON",
        "application/x-www-form-urlencoded,",
        ","
    })
    void theContentTypeSelectsTheFormat(String type, ConfigFormat format) {
        assertThat(ConfigFormat.ofContentType(type).orElse(null)).isEqualTo(format);
    }

    @Test
    void aRequestOfAnotherFormatIsRefusedWithTheRemedy() {
        assertThatThrownBy(() -> ConfigFileFormats.parseRequest(ConfigFormat.YAML, "local.keepalive_s = 31"))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContainingAll("read as YAML", "Content-Type", "application/hocon");
    }

    @Test
    void refusesRepeatedKeysInYaml() {
        assertThatThrownBy(() -> ConfigFileFormats.parse("x.yaml", "a: 1\nb: 2\na: 3\n"))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("line 3");
    }

    @ParameterizedTest
    @MethodSource("endless")
    void rejectsExcessiveNestingAndExpansion(String name, String text) {
        assertThatThrownBy(() -> ConfigFileFormats.parse(name, text)).isInstanceOf(InvalidConfigurationException.class);
    }

    static Stream<Arguments> endless() {
        return Stream.of(
                Arguments.of("x.yaml", "bridges: &a {x: *a}"),
                Arguments.of("x.yaml", "bridges: &a [1, *a]"),
                Arguments.of("x.yaml", "&a {x: {y: [{z: *a}]}}"),
                Arguments.of("x.yaml", "bridges: &a\n  ? [*a]\n  : 1"),
                Arguments.of("x.yaml", "&a\n? [*a]\n: 1"),
                Arguments.of("x.yaml", "a: " + "[".repeat(100_000)),
                Arguments.of("x.yaml", doubled("a0: &a0 {x: 1}\n", "a%1$d: &a%1$d {x: *a%2$d, y: *a%2$d}\n")),
                Arguments.of("x.conf", "a = " + "[".repeat(100_000) + "]".repeat(100_000)),
                Arguments.of("x.conf", "a" + ".a".repeat(100_000) + " = 1"),
                Arguments.of("x.conf", "a" + ".a".repeat(200) + " = 1"),
                Arguments.of("x.json", "{\"a\":".repeat(200) + "1" + "}".repeat(200)),
                Arguments.of("x", "a: " + "[".repeat(100_000)),
                Arguments.of("x.conf", "a += ${?a}\n".repeat(40)),
                Arguments.of("x.conf", "a = x\n" + "a = ${a}${a}\n".repeat(40)),
                Arguments.of("x.conf", "a = {}\n" + "a = {x: ${a}, y: ${a}}\n".repeat(40)),
                Arguments.of("x.conf", "a += 1\n".repeat(1_000)),
                Arguments.of("x.conf", doubled("a0 = x\n", "a%1$d = ${a%2$d}${a%2$d}\n")),
                Arguments.of("x.conf", doubled("a0 = [x]\n", "a%1$d = ${a%2$d} ${a%2$d}\n")),
                Arguments.of("x.conf", doubled("a0 = x\n", "a%1$d = [${a%2$d}, ${a%2$d}]\n")),
                Arguments.of("x.conf", doubled("a0.k = x\n", "a%1$d = {x: ${a%2$d}, y: ${a%2$d}}\n")),
                Arguments.of("x.conf", doubled("a0 = x\n", "a%1$d { x = ${a%2$d}, x = ${a%1$d.x}${a%2$d} }\n")),
                Arguments.of(
                        "x.conf", doubled("b.\"a.0\" = x\n", "b { \"a.%1$d\" = ${b.\"a.%2$d\"}${b.\"a.%2$d\"} }\n")),
                Arguments.of("x.conf", doubled("a0 = x\n", "a%1$d = ${a%2$d}${a%2$d}\na%2$d = ${?a%1$d}${a%2$d}\n")),
                Arguments.of("x.conf", doubled("a0.k = x\n", "a%1$d = {m: ${a%2$d}}\na%1$d = {x: ${a%1$d}}\n")),
                Arguments.of("x.yaml", doubled("a0: &a0 {k: 1}\n", "a%1$d: &a%1$d {<<: *a%2$d, k%1$d: *a%2$d}\n")));
    }

    @Test
    void allowsReasonableSubstitutions() throws Exception {
        String text = "common { ssl { enable = true }, user = u }\n"
                + IntStream.range(0, 300)
                        .mapToObj(
                                "r%1$d = ${common} { ssl.sni = \"h%1$d\", name = ${common.user}\"-%1$d\" }\n"
                                        ::formatted)
                        .collect(Collectors.joining())
                + "path = /a\npath = ${path}\"/b\"\nb { x = 1, y = ${b.x} }\nb.x = 2\n"
                + "rules += { allow = true }\n".repeat(30);

        Map<String, Object> tree = ConfigFileFormats.parse("x.conf", text);

        assertThat(tree.get("r299"))
                .isEqualTo(Map.of("user", "u", "name", "u-299", "ssl", Map.of("enable", true, "sni", "h299")));
        assertThat(tree).containsEntry("path", "/a/b").containsEntry("b", Map.of("x", 2, "y", 2));
        assertThat((List<?>) tree.get("rules")).hasSize(30);
    }

    private static String doubled(String first, String next) {
        return first
                + IntStream.rangeClosed(1, 24)
                        .mapToObj(i -> next.formatted(i, i - 1))
                        .collect(Collectors.joining());
    }

    @Test
    void acceptsYamlAliases() throws Exception {
        assertThat(ConfigFileFormats.parse("x.yaml", "a: &a {b: 1}\nc: *a\nd: [*a, *a]\n"))
                .isEqualTo(
                        Map.of("a", Map.of("b", 1), "c", Map.of("b", 1), "d", List.of(Map.of("b", 1), Map.of("b", 1))));
    }
}
