package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.source.ConfigFileFormats;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A setting that cannot be what its author meant is refused, and the error names the remedy. */
class MistakesTest {

    private static final String FILE = """
            remotes { r { server = "cloud.example" } }
            bridges { b { remote = r, filter_topic = "home/#" } }
            """;

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            bridges.b.queue.max_age = 30                                  | max_age: must have a unit, as in 30s
            bridges.b.queue.max_age = 3000                                | max_age: must have a unit
            bridges.b.queue.max_total_bytes = 500                         | max_total_bytes: must have a unit, as in 500KB
            queues.declare.q { topic_filter = q, data_retention_period = 7 } | data_retention_period: must have a unit
            remotes.r.ssl.cacertfile = ca.pem                             | ssl.enable: is required with other ssl settings
            remotes.r.ssl.verify = verify_peer                            | ssl.enable: is required with other ssl settings
            remotes.r.server = "cloud.example:8883"                       | ssl.enable: is required with port 8883
            remotes.r.fallback_servers = ["b.example:8883"]               | ssl.enable: is required with port 8883
            remotes.r.fallback_servers = ["mqtts://b.example"]            | has a mqtts:// URL that needs another ssl.enable than server
            remotes.r.fallback_servers = ["ws://b.example"]               | has a ws:// URL that needs another transport than server
            remotes.r.fallback_servers = ["b.example", "B.example:1883"]  | must not repeat a server, but its entry 2 does
            remotes.r.fallback_servers = ["cloud.example"]                | must not repeat a server, but its entry 1 does
            remotes.r.fallback_servers = [a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q] | must have at most 16 servers
            remotes.r.fallback_servers = ["${EMQXDQ_STANDBY}"]            | a variable can stand only for the whole list
            remotes.r.fallback_servers = ["localhost:1883"]               | must not create a loop
            remotes.r.fallback_servers = ["x-ats.iot.eu-west-1.amazonaws.com"] | profile: is required, because a fallback server looks like aws-iot-core
            remotes.r { username = u, password = Kq7tulip4 }              | ssl.enable: is required with a password
            bridges.b.exclude_topic = "camera/#"                          | excludes nothing, because no topic of filter_topic matches camera/#; write the whole topic at the source, as in home/camera/#
            bridges.b.exclude_topic = "home/*/camera"                     | use + for one level
            bridges.b.exclude_topic = "home/camera*"                      | use + for one level
            bridges.b.exclude_topic = "home/+/camera, home/+/location"    | write a list with commas
            bridges.b.exclude_topic = "home/+/camera home/+/location"     | write a list with commas
            bridges.b.exclude_topic = ["home/camera" "other/location"]    | put a comma between them
            bridges.b.exclude_topic = "home/>"                            | must not have a '*' or '>'
            bridges.b.exclude_topic = "$state"                            | excludes nothing
            bridges.b { filter_topic = "#", exclude_topic = "camera, door" } | write a list with commas
            bridges.b { filter_topic = "#", exclude_topic = "!camera/#" } | must not start with '!'
            bridges.b.filter_topic = ["home/#", "!home/camera"]           | list such topics in exclude_topic
            listener.rules = [{ allow = true, topics = ["$queue/#"] }, { allow = false, topics = ["$queue/hr"] }] | rules[1]: has no effect, because listener.rules[0] matches first; put it before
            remotes.r { ssl.enable = true, password = Kq7//tulip4\\n}     | password on line 3: is cut off by '//'
            remotes.r { ssl.enable = true, password = Kq7#tulip4\\n}      | quote the value
            remotes.r { ssl.enable = true, password = Kq7!tulip4 }        | quotes around passwords
            bridges.b.batch.topic = batches                               | batch.receipts: is required with batch.topic
            """)
    void aMistakeIsRefusedWithItsRemedy(String setting, String problem) {
        assertThat(ConfigurationSources.hocon(FILE + setting.replace("\\n", "\n"))
                        .problems())
                .singleElement()
                .asString()
                .contains(problem)
                .doesNotContain("Kq7", "tulip");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridges.b.queue.max_age = 0",
                "remotes.r { server = \"cloud.example:8883\", ssl.enable = false }",
                "remotes.r { server = \"mqtt://cloud.example\", username = u, password = p }",
                "remotes.r { server = \"localhost:1884\", username = u, password = p }",
                "bridges.b.exclude_topic = \"home/living room/camera\"",
                "bridges.b.exclude_topic = \"${EMQXDQ_SET_FOR_THE_SERVICE}\"",
                "bridges.b.batch { topic = batches, receipts = false }"
            })
    void whatIsWrittenIsObeyedAlsoAfterItIsWrittenBack(String setting) {
        Configuration configuration = ConfigurationSources.hocon(FILE + setting).load();

        assertThat(ConfigurationSources.hocon("")
                        .loader()
                        .load(EffectiveConfiguration.of(configuration))
                        .bridges())
                .containsOnlyKeys("b");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            bridges.b.filter_topic = "rooms/*/+/set"                                      | matches only itself
            bridges.b.filter_topic = "home/>"                                             | matches only itself
            queues.declare.q.topic_filter = "a/*"                                         | matches only itself
            bridges.b.filter_topic = "!a1b2c3/#"                                          | starts with '!'
            bridges.b.exclude_topic = "home/Bedroom, presence/#"                          | has a comma
            bridges.b { filter_topic = ["#", "home/Bed, left/#"], exclude_topic = "home/Bed, left/#" } | has a comma
            bridges.b { filter_topic = ["home/#", "home/*/#"], exclude_topic = "home/*/key" }          | matches only itself
            bridges { b.exclude_topic = "cam/#", c { remote = r, filter_topic = "cam/+" } }            | has no effect for cam/#
            """)
    void whatIsOnlySuspectGetsAWarning(String setting, String warning) {
        assertThat(ConfigurationSources.hocon(FILE + setting).load().notices())
                .extracting(Notice::text)
                .anyMatch(text -> text.contains(warning));
    }

    @ParameterizedTest
    @CsvSource({
        "home/temp, camera/#",
        "home/+/temp, zigbee2mqtt/bridge/#",
        "home/+/temp, home/+/camera",
        "home/kitchen/#, home/bedroom/#",
    })
    void anExclusionThatCanMeanNoForwardedTopicGetsAWarning(String filter, String excluded) {
        assertThat(excluding(filter, excluded).load().notices())
                .extracting(Notice::text)
                .anyMatch(text -> text.contains("has no effect for " + excluded));
    }

    @ParameterizedTest
    @CsvSource({
        "home/+/temp, bedroom/#",
        "home/+/temp, bedroom/temp",
        "home/+/temp, home/bedroom",
        "home/+/temp, home/bedroom/",
        "home/+/temp, home/bedroom/tmp",
        "home/+/temp, /home/bedroom/temp",
        "home/+/temp, site-7/home/bedroom/temp",
        "home/+, Home/camera",
        "home/kitchen/#, home/kitchn/camera",
        "home/kitchen/#, kitchen/camera",
    })
    void anExclusionThatMissesItsTopicsIsRefused(String filter, String excluded) {
        assertThat(excluding(filter, excluded).problems())
                .singleElement()
                .asString()
                .contains("excludes nothing");
    }

    private static ConfigurationSources excluding(String filter, String excluded) {
        return ConfigurationSources.hocon(
                FILE + "bridges.b { filter_topic = \"%s\", exclude_topic = \"%s\" }".formatted(filter, excluded));
    }

    @Test
    void aNeedlessExclusionOfBrokerTopicsIsValid() {
        String setting = "bridges.b { filter_topic = \"#\", exclude_topic = [\"$SYS/#\", \"homeassistant/#\"] }";

        assertThat(ConfigurationSources.hocon(FILE + setting).load().notices()).isEmpty();
    }

    @Test
    void aPasswordNeedsADecisionOnTlsWhetherItsVariableIsSetOrNot() {
        ConfigurationSources sources =
                ConfigurationSources.hocon(FILE + "remotes.r { username = u, password = \"${EMQXDQ_PASSWORD}\" }");

        assertThat(sources.problems())
                .isNotEmpty()
                .isEqualTo(sources.variable("EMQXDQ_PASSWORD", "p").problems());
    }

    @Test
    void theApiShowsTheUnitThatItRequires() {
        Configuration configuration = ConfigurationSources.hocon(
                        FILE + "bridges.b.queue { max_age = 7 days, max_total_bytes = 1000001B }")
                .load();

        assertThat(EffectiveConfiguration.of(configuration).toString())
                .contains("max_age=7d", "max_total_bytes=1000001B");
        assertThat(ConfigurationSources.hocon("")
                        .loader()
                        .load(EffectiveConfiguration.of(configuration))
                        .bridges()
                        .get("b")
                        .queue()
                        .maxAge())
                .isEqualTo(Duration.ofDays(7));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\n    server: \"mqtts://h\"\n    password: &Kq7tulip4",
                "\n    server: \"mqtts://h\"\n    password: &Kq7 tulip4",
                "\n    server: \"mqtts://h\"\n    password: #Kq7tulip4",
                "\n    server: \"mqtts://h\"\n    password: {Kq7tulip4}",
                "\n    server: \"mqtts://h\"\n    password: [Kq7tulip4]",
                " { server: \"mqtts://h\", password: Kq7,tulip4 }",
                " { server: \"mqtts://h\", password:Kq7tulip4 }"
            })
    void aPasswordThatYamlMisreadsIsRefusedAndNotShown(String remote) {
        assertThatThrownBy(() -> ConfigurationSources.hocon("")
                        .loader()
                        .load(ConfigFileFormats.parse("bridges.yaml", "remotes:\n  r:" + remote)))
                .hasMessageContaining("password")
                .hasMessageNotContainingAny("Kq7", "tulip");
    }

    @Test
    void anExclusionInTheFormOfTheRemoteIsSuspect() {
        String settings =
                "bridges.b { filter_topic = \"#\", exclude_topic = \"site7/camera/#\", remote_topic = \"site7/${topic}\" }";

        assertThat(ConfigurationSources.hocon(FILE + settings).load().notices())
                .extracting(Notice::text)
                .singleElement()
                .asString()
                .contains("exclusions use the topic at the source");
    }

    @Test
    void theServiceRefusesAnExclusionWhoseVariableIsNotSet(@TempDir Path data) {
        ConfigurationSources sources = ConfigurationSources.hocon("").property("mqtt-dq.data-dir", data.toString());
        String file = FILE + "bridges.b.exclude_topic = \"${EMQXDQ_PRIVATE}\"";

        assertThatThrownBy(() -> sources.serviceLoader().load(ConfigFileFormats.parse("bridges.conf", file)))
                .hasMessageContaining("exclude_topic: excludes nothing, because its environment variable is not set");
    }

    @Test
    void aVariableThatResemblesASettingIsRefusedAndAnotherOneIsNot() {
        assertThat(ConfigurationSources.hocon(FILE)
                        .variable("MQTT_DQ_BRIDGES_B_EXCLUDE_TOPICS", "home/camera")
                        .problems())
                .singleElement()
                .asString()
                .contains("MQTT_DQ_BRIDGES_B_EXCLUDE_TOPICS: matches no setting", "is MQTT_DQ_BRIDGES_B_EXCLUDE_TOPIC");
        assertThat(ConfigurationSources.hocon(FILE)
                        .variable("MQTT_DQ_VERSION", "1")
                        .load()
                        .notices())
                .hasSize(1);
    }

    @Test
    void aClusterNeedsItsOwnPrefixToSubscribeAtARemote() {
        ConfigurationSources sources = ConfigurationSources.hocon(
                        FILE + "bridges.down { source = r, remote = local, filter_topic = c }")
                .property("mqtt-dq.cluster.enabled", true)
                .property("mqtt-dq.cluster.secret", "s");

        assertThat(sources.problems()).singleElement().asString().startsWith("remotes.r.clientid_prefix: is required");
        assertThat(sources.property("mqtt-dq.remotes.r.clientid_prefix", "site7-")
                        .problems())
                .isEmpty();
    }

    @Test
    void theNumberOfFiltersIsLimited() {
        String filters = IntStream.range(0, 10_000)
                .mapToObj(number -> "\"a/" + number + "/#\"")
                .collect(Collectors.joining(","));

        assertThat(ConfigurationSources.hocon(FILE + "bridges.b.filter_topic = [" + filters + "]")
                        .problems())
                .singleElement()
                .asString()
                .contains("must have at most 1000 filters");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mqtts://a.example     | mqtts://b.example        | b.example:8883
            mqtts://a.example     | b.example                | b.example:8883
            a.example             | b.example                | b.example:1883
            wss://a.example/mqtt2 | wss://b.example:81/mqtt2 | b.example:81
            """)
    void aFallbackServerIsWrittenLikeTheServer(String server, String fallback, String address) {
        String setting = "remotes.r { server = \"%s\", fallback_servers = [\"%s\"] }".formatted(server, fallback);

        assertThat(ConfigurationSources.hocon(FILE + setting)
                        .load()
                        .broker("r")
                        .servers()
                        .get(1))
                .hasToString(address);
    }
}
