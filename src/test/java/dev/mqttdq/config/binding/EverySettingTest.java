package dev.mqttdq.config.binding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.advice.hints.Guesses;
import dev.mqttdq.config.binding.SettingType.Kind;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Applies each rule about likely mistakes to every setting of its kind, so that a new setting is covered too. */
class EverySettingTest {

    private static final String DELETING =
            ".*(max_age|deadline|keep_delivered|retention_period|max_total_bytes|dead_letter_bytes|max_message_bytes|max_packet_size)";

    /** @param key the full key, with the item names of {@link #sources} */
    private record Place(String key, Setting setting) {

        Kind kind() {
            return setting.type().kind();
        }

        boolean is(Class<?> type) {
            return setting.component().getType() == type;
        }

        /** The warnings and problems that begin with this key. */
        List<String> findings(Object value) {
            ConfigurationSources sources = sources().property("mqtt-dq." + key, value);
            if (key.contains("auto_create.regular")) {
                sources.property("mqtt-dq.queues.auto_create.lastvalue", false);
            }
            if (key.endsWith("subscriber_wait_s")) {
                sources.property("mqtt-dq.bridges.b.proto_ver", "v5");
            }
            if (key.equals("queues.listener.ssl.crlfile")) {
                sources.property("mqtt-dq.queues.listener.ssl.cacertfile", "ca");
            }
            if (key.matches("queues\\.listener\\.ssl\\.(cacert|crl)file")) {
                sources.property("mqtt-dq.queues.listener.ssl.verify", "verify_peer");
                sources.property("mqtt-dq.queues.listener.ssl.certfile", "c");
                sources.property("mqtt-dq.queues.listener.ssl.keyfile", "k");
            }
            String shown = key.replace("queues.listener", "listener");
            return allFindings(sources).stream()
                    .filter(text -> text.startsWith(shown + " ") || text.startsWith(shown + ":"))
                    .toList();
        }

        @Override
        public String toString() {
            return key;
        }
    }

    private static ConfigurationSources sources() {
        return ConfigurationSources.valid("", "")
                .property("mqtt-dq.local.ssl.enable", false)
                .property("mqtt-dq.remotes.r.ssl.enable", false)
                .property("mqtt-dq.node-name", "n")
                .property("mqtt-dq.queues.declare.q.topic_filter", "q");
    }

    private static List<String> allFindings(ConfigurationSources sources) {
        try {
            return sources.load().notices().stream().map(Notice::text).toList();
        } catch (InvalidConfigurationException e) {
            return e.problems().stream().map(Problem::toString).toList();
        }
    }

    private static Stream<Place> all(Settings<?> settings, String prefix) {
        return settings.byKey().values().stream().flatMap(setting -> {
            String key = prefix + setting.key();
            if (setting.form() == Setting.Form.ITEMS && setting.below() != null) {
                return all(setting.below(), key + (key.equals("queues.declare") ? ".q." : "." + key.charAt(0) + "."));
            }
            return setting.form() == Setting.Form.VALUE ? Stream.of(new Place(key, setting)) : Stream.empty();
        });
    }

    private static List<Place> places(Predicate<Place> applies) {
        List<Place> places = all(Settings.ALL, "").filter(applies).toList();
        assertThat(places).isNotEmpty();
        return places;
    }

    private static void assertFinding(Predicate<Place> applies, Object value, String part) {
        assertThat(places(applies))
                .allSatisfy(place -> assertThat(place.findings(value)).anyMatch(text -> text.contains(part)));
    }

    @Test
    void aDurationWithoutAUnitIsQuestioned() {
        assertFinding(
                place -> place.kind() == Kind.DURATION
                        && place.setting.type().accepts(5)
                        && !place.key.matches(DELETING),
                5,
                "read as 5 milliseconds");
        assertFinding(place -> place.key.matches(DELETING), 2_592_000, "must have a unit");
        assertFinding(place -> place.key.endsWith("timeout_ms"), 5, "read as 5 milliseconds");
        assertFinding(
                place -> place.key.matches(".*(timeout|keepalive)_s")
                        && place.setting.type().accepts(30_000),
                30_000,
                "is in seconds and is read as 8h20m");
    }

    @Test
    void minutesThatLookLikeMonthsAreQuestioned() {
        // A deadline needs a remote source, so DeadlineRulesTest asks it.
        Predicate<Place> takesMinutes =
                place -> place.is(Duration.class) && place.setting.type().accepts("3m");

        assertFinding(takesMinutes.and(place -> !place.key.endsWith(".deadline")), "3M", "3 minutes, not months");
    }

    @Test
    void aSizeWithoutAUnitOrInBitsIsQuestioned() {
        Predicate<Place> size = place -> place.kind() == Kind.SIZE && !place.key.endsWith("_count");

        assertThat(places(size.and(place -> !place.key.matches(DELETING))))
                .allSatisfy(place -> assertThat(place.findings(100))
                        .anyMatch(text -> text.contains("read as 100 bytes") || text.contains("must be from 1KB")));
        assertFinding(size, "512Kb", "not bits");
    }

    @Test
    void defaultsAndTheirFormInTheApiAreNotQuestioned() {
        assertThat(places(place -> !place.setting.byDefault().isEmpty() && !place.key.contains("clientid_prefix")))
                .allSatisfy(place -> assertThat(place.findings(place.setting.byDefault()))
                        .allMatch(text -> text.contains("without notify.at")));
        Configuration configuration = sources().load();
        assertThat(ConfigurationSources.hocon("")
                        .loader()
                        .load(EffectiveConfiguration.of(configuration))
                        .notices())
                .isEmpty();
    }

    private static String remedyForAPlaceholder(Place place) {
        if (!place.setting.type().takesVariables()) {
            return "cannot use variables";
        }
        return SiteValues.isTopic(place.setting) ? "level" : "\"${EMQXDQ_CLOUD_X}\"";
    }

    @ParameterizedTest
    @ValueSource(strings = {"unlimited", "none", "-1", "0", "infinity", "off"})
    @Tag("slow")
    @Tag("ci")
    void aValueThatMeansNoLimitElsewhereIsExplained(String value) {
        assertFinding(
                place -> place.key.matches(".*(max_|limits\\.|dead_letter_bytes).*")
                        && place.kind() != Kind.CHOICE
                        && !place.setting.type().accepts(value),
                value,
                " limit");
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aPlaceholderThatStaysIsNamed() {
        Predicate<Place> standsAlone = place -> !place.key.matches(
                ".*\\.(source|remote|state_remote|at|certfile|keyfile|auth_data_file|auth_method|site|password_file|password|batch.topic)"
                        + "|local.clientid|defaults|.*topic_interval_by");

        assertThat(places(standsAlone))
                .allSatisfy(place -> assertThat(place.findings("${CLOUD_X}"))
                        .anyMatch(text -> text.contains(remedyForAPlaceholder(place))));
        // A second setting is missing for these, so the rule is asked directly.
        assertThat(places(standsAlone.negate())).allMatch(place -> hasStrayPlaceholder(place, "${CLOUD_X}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            remotes.r.password | ${CLOUD_PASSWORD}         | write "${EMQXDQ_CLOUD_PASSWORD}"
            remotes.r.password | ${CLOUD_PASSWORD:hunter2} | write "${EMQXDQ_CLOUD_PASSWORD}"
            remotes.r.password | a${hunter2}               | write "${EMQXDQ_NAME}"
            remotes.r.password | $HUNTER2                  | write "${EMQXDQ_NAME}"
            remotes.r.username | p-${EMQXDQ_X}             | write "${EMQXDQ_X}" as the whole value
            remotes.r.username | {{ cloud.user }}          | write "${EMQXDQ_CLOUD_USER}"
            remotes.r.username | $(HOSTNAME)               | write ${node}
            notify.topic       | mqtt-dq/${HOSTNAME}       | write ${node}
            bridges.b.filter_topic | a/${topic}            | only remote_topic replaces
            remotes.r.server   | mqtts://me:hunter2@h:8883 | set username and password
            remotes.r.server   | a:1883, b:1883            | fallback_servers
            bridges.b.pool_size | 1,000                    | without separators
            """)
    void namesTheRemedyButNoSecret(String key, String value, String remedy) {
        List<String> findings = allFindings(
                sources().property("mqtt-dq.bridges.b.proto_ver", "v5").property("mqtt-dq." + key, value));

        assertThat(findings)
                .anyMatch(text -> text.startsWith(key) && text.contains(remedy))
                .noneMatch(text -> text.matches("(?is).*hunter2.*"));
    }

    private static boolean hasStrayPlaceholder(Place place, String value) {
        return Guesses.HINTS
                .oddValue(place.setting, value, value, false)
                .anyMatch(text -> text.contains("not replaced"));
    }

    @Test
    void aSecretFileMayBeNamedLikeItsVariable() {
        assertThat(places(place -> place.is(Path.class))).allSatisfy(place -> {
            assertThat(hasStrayPlaceholder(place, "/secrets/EMQXDQ_CLOUD_PASSWORD"))
                    .isFalse();
            assertThat(List.of("EMQXDQ_FILE", "EMQXDQ_DIR/ca.pem", "/secrets/$EMQXDQ_FILE"))
                    .allMatch(path -> hasStrayPlaceholder(place, path));
        });
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aRefusalNamesItsRealCause() {
        assertFinding(place -> !place.setting.type().isList(), List.of("a"), "one value, not a list");
        assertThat(places(place ->
                        place.kind() == Kind.BOOLEAN || place.kind() == Kind.INTEGER || place.kind() == Kind.CHOICE))
                .filteredOn(place -> !place.setting.byDefault().matches("|\\$.*"))
                .allSatisfy(place -> {
                    String valid = place.setting.byDefault();
                    assertThat(place.findings(valid + "\u00a0")).anyMatch(text -> text.contains("invisible character"));
                    assertThat(place.findings("'" + valid + "'"))
                            .anyMatch(text -> text.contains("the quotes are part"));
                });
    }

    @Test
    void aBackslashIsNamed() {
        assertThat(places(place -> place.is(Path.class)
                        && !place.key.matches(".*(\\.certfile|keyfile|auth_data_file|password_file)")))
                .allSatisfy(
                        place -> assertThat(place.findings("C:\temp")).anyMatch(text -> text.contains("backslash")));
        for (String value : List.of("\"C:\\certs\\ca.pem\"", "\"C:\\users\\me\"", "certs\\ca.pem")) {
            assertThat(ConfigurationSources.valid("", "ssl.cacertfile = " + value)
                            .problems())
                    .singleElement()
                    .asString()
                    .contains("backslash");
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aKeyInTheWrongSectionGetsItsPlace() {
        assertThat(places(place -> place.key.matches("bridges\\.b\\.\\w+\\..*")))
                .allSatisfy(place -> {
                    String name = place.key.substring(place.key.lastIndexOf('.') + 1);
                    assertThat(sources()
                                    .property("mqtt-dq.bridges.b." + name, "1")
                                    .problems())
                            .singleElement()
                            .asString()
                            .contains("'" + place.setting.key() + "'");
                });
        assertThat(places(place -> !place.key.matches("traffic.*|.*auto_create.*|local.*")))
                .allSatisfy(place -> assertThat(ConfigurationSources.hocon("traffic." + place.setting.key() + " = 1")
                                .problems())
                        .singleElement()
                        .asString()
                        .contains("belongs at"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            bridges.b.keep_delivered = 24h   | unknown key here; it belongs at 'queue.keep_delivered'
            bridges.b.ssl.enable = true      | 'remotes.<name>.ssl.enable'
            remotes.r.pool_size = 1          | 'bridges.<name>.pool_size'
            remotes.r.bridges.b.remote = r   | 'bridges' belongs at the top level
            node_name = a                    | the Spring property 'mqtt-dq.node-name'
            cluster.enabled = true           | the Spring property 'mqtt-dq.cluster.enabled'
            """)
    void namesThePlace(String text, String place) {
        assertThat(ConfigurationSources.hocon(text).problems())
                .anyMatch(problem -> problem.allowed().contains(place));
    }

    @Test
    void everyMemberOfAGroupThatIsOffHasNoEffect() {
        assertThat(places(place -> place.key.matches("(notify|canary|bridges.b.batch)\\.(?!at$|topics$|receipts).*")
                        // The second belongs to a receiver, and is refused without unbatch.
                        && !place.key.matches(".*batch\\.(topic|listen_only)")))
                .allSatisfy(place -> {
                    List<String> others = Stream.concat(
                                    place.setting.type().choices().stream(), Stream.of("7s", "7KB", "true"))
                            .filter(value ->
                                    place.setting.type().accepts(value) && !value.equals(place.setting.byDefault()))
                            .toList();
                    assertThat(place.findings(others.get(0))).anyMatch(text -> text.contains("has no effect without"));
                });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            proto_fallback = true, proto_ver = v4 | ''        | proto_ver = v5              | ''
            ''                    | path = "/x"               | ''                          | transport = ws
            ''                    | primary_retry_s = 5       | ''                          | fallback_servers = ["b:1"]
            ''                    | subscribe_qos = 1         | source = r, remote = local  | ''
            ''                    | session_expiry_s = 60     | remote_session = persistent | ''
            source = r, remote = local | max_bytes_per_second = 9000 | source = local, remote = r | ''
            """)
    void aSettingHasNoEffectUntilItsRequirementIsMet(
            String bridge, String remote, String moreBridge, String moreRemote) {
        assertThat(allFindings(ConfigurationSources.valid(bridge, remote)))
                .anyMatch(text -> text.contains("no effect without"));
        assertThat(allFindings(ConfigurationSources.valid(bridge + "\n" + moreBridge, remote + "\n" + moreRemote)))
                .noneMatch(text -> text.contains("no effect without"));
    }

    /** Writes each key into each section, and then moves it to the first place that the advice names. */
    @Test
    @Tag("slow")
    void followingTheAdviceLeadsToASettingThatAcceptsTheValue() {
        Map<String, Settings<?>> sections = Map.of(
                "bridges.b.",
                new Settings<>(BridgeSettings.class),
                "remotes.r.",
                new Settings<>(BrokerSettings.class),
                "queues.declare.q.",
                Settings.QUEUE,
                "",
                Settings.ALL);
        Map<String, Place> places = places(any -> true).stream().collect(Collectors.toMap(Place::key, place -> place));
        Map<String, String> samples = new TreeMap<>();
        places.values()
                .forEach(place -> samples.put(
                        place.key.replaceFirst(".*\\.", ""),
                        Stream.of(place.setting.byDefault(), "1", "a", "a/", "a:1", "http://a:1", "emqx", "devices")
                                .filter(value ->
                                        !value.isEmpty() && place.setting.type().accepts(value))
                                .findFirst()
                                .orElseThrow()));
        samples.put("retain", "true");
        Pattern quoted = Pattern.compile("'(?:mqtt-dq\\.)?([^' ]+)'");
        List<String> wrong = new ArrayList<>();
        sections.forEach((path, section) -> section.byKey().keySet().stream()
                .map(key -> key.replaceFirst("[^.]*$", ""))
                .distinct()
                .forEach(group -> samples.forEach((name, value) -> {
                    if (section.byKey().containsKey(group + name) || section.isGroup(group + name)) {
                        return;
                    }
                    String advice = Guesses.HINTS.unknownKey(section, group + name, value);
                    Matcher first = quoted.matcher(advice);
                    String key = first.find()
                            ? first.group(1)
                                    .replace("bridges.<name>", "bridges.b")
                                    .replace("remotes.<name>", "remotes.r")
                                    .replace("<name>", "q")
                            : "";
                    boolean leadsOn = Stream.of(
                                    path + group + key, path + Settings.section(group) + "." + key, path + key, key)
                            .map(places::get)
                            .anyMatch(place -> place != null
                                    && (place.setting.type().accepts(value)
                                            || advice.contains(
                                                    place.setting.type().allowed())));
                    // The others name no single setting: a list, a section, or another action.
                    if (!leadsOn
                            && !advice.matches(
                                    ".*(remove it|is part of|rules\\[]|one is '(remotes|users|rules|lastvalue)'"
                                            + "|at 'queues.auto_create.regular'|'mqtt-dq.node-name').*")) {
                        wrong.add(path + group + name + " = " + value + ": " + advice);
                    }
                })));
        assertThat(wrong).isEmpty();
    }
}
