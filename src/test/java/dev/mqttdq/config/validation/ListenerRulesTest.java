package dev.mqttdq.config.validation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.reload.ConfigurationLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ListenerRulesTest {

    private static final String SITE = """
            remotes.cloud.server = "127.0.0.1:18830"
            bridges.up { source = listener, remote = cloud, filter_topic = "d/#", remote_topic = "${topic}" }
            """;
    private static final String HASH = "$7$101$" + "A".repeat(16) + "$" + "A".repeat(86) + "==";

    @TempDir
    Path directory;

    private Configuration load(String more) throws IOException {
        String text = more.replace("OPEN", "allow_anonymous = true, rules = [{ ALLOW [\"d/#\"] }]")
                .replace("ALLOW", "allow = true, publish = true, topics =")
                .replace("DENY", "allow = false, publish = true, topics =")
                .replace("USER", "users.a = \"" + HASH + "\"")
                .replace("FILES", "ssl { certfile = c, keyfile = k }")
                .replace("PEER", "ssl { cacertfile = ca, verify = verify_peer }");
        return ConfigurationLoader.ofFile(
                Files.writeString(directory.resolve("a.conf"), SITE + text),
                null,
                name -> name.equals("EMQXDQ_BLANK") ? "" : null);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "FILES, ssl.port = 8884, USER, rules = [{ ALLOW [\"d/${username}/#\"] }]",
                "address = localhost, USER, rules = [{ clientid = \"${username}\", ALLOW [\"d/${clientid}\"] }]",
                "FILES, PEER, rules = [{ username = b, ALLOW [\"d/b\"] }]",
                "FILES, PEER, rules = [{ username = b, DENY [\"#\"] }, { ALLOW [\"d/${username}/#\"] }]",
                "allow_anonymous = true, rules = [{ ALLOW [\"d/#\"] }, { DENY [\"#\"] }]",
                "allow_anonymous = true, rules = [{ clientid = \"a#1\", ALLOW [\"d/#\"] }]",
                "OPEN, rules += { ALLOW [\"d/x\"] }",
                "OPEN, port = 1883"
            })
    void accepts(String listener) throws IOException {
        Configuration configuration = load("listener { " + listener + " }");

        assertThat(configuration.notices()).isEmpty();
        assertThat(PublishAccess.obstacle(configuration, configuration.bridges().get("up")))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            listener.rules = [{ allow = false, topics = ["d/x/#"] }, { ALLOW ["d/#"] }] | add publish = true
            listener.rules = [{ DENY ["$queue/a"] }, { allow = true, topics = ["$queue/+"] }] | remove publish = true
            listener.rules = [{ ALLOW ["d/a*"] }] | not an MQTT wildcard
            listener.rules = [{ ALLOW ["d/%u/#"] }] | write ${username}
            listener.rules = [{ ALLOW ["d/${client_id}/#"] }] | write ${clientid}
            listener.rules = [{ ALLOW ["d/${username}/#"] }] | anonymous clients lack
            listener { FILES, PEER, rules = [{ ALLOW ["d/${username}/#"] }, { username = b, DENY ["#"] }] } | rules[1] does not deny all of its topics, because listener.rules[0]
            listener { USER, rules = [{ username = b, DENY ["#"] }, { ALLOW ["d/#"] }] } | rules[0] has no effect, because its username is not in
            listener.rules = [{ DENY ["d/x"] }], listener.rules = [{ ALLOW ["d/#"] }] | only the last value counts
            listener { rules = [{ DENY ["d/x"] }] }, listener.rules = [{ ALLOW ["d/#"] }] | only the last value counts
            listener.rules = [{ username = "${EMQXDQ_BLANK}", ALLOW ["#"] }] | so the rule matches nobody
            listener.rules = [{ clientid = "${EMQXDQ_BLANK}", DENY ["#"] }] | denies its topics regardless
            listener.rules = [{ clientid = "pump-*", ALLOW ["d/#"] }] | compared exactly
            listener { FILES, PEER, rules = [{ username = "pump-+", DENY ["#"] }] } | compared exactly
            listener.rules = [{ ALLOW ["d/#", "$queue/cmd"] }] | does not allow subscribing
            listener { USER } | plain text
            listener { USER, FILES, PEER, ssl.port = 8884 } | plain text
            listener { USER, FILES, PEER } | users and allow_anonymous have no effect
            listener.port = 8883 | normally uses TLS
            listener { OPEN, port = 1883 }, local.server = localhost | own port
            queues.declare.q.topic_filter = "d/+/alarm" | queues.declare.q.source is local
            """)
    void warns(String more, String warning) throws IOException {
        assertThat(load(more).notices()).anyMatch(notice -> notice.text().contains(warning));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            listener.ssl.port = 8884 | ssl.certfile: is required
            listener.ssl.certfile = c | ssl.keyfile: is required
            listener { FILES, ssl.bundle = b } | must not be set together
            listener { FILES, ssl.port = 1884 } | must differ from port
            listener { FILES, ssl.cacertfile = ca } | needs ssl.verify = verify_peer
            listener { FILES, ssl.verify = verify_peer } | ssl.cacertfile: is required
            listener { FILES, ssl.crlfile = l } | ssl.crlfile: needs ssl.verify = verify_peer
            listener { FILES, ssl.password = p } | Spring SSL bundle
            listener.users.pump3.site = "{noop}p" | quote the name
            bridges.up.source = Listener | the nearest known name is 'listener'
            bridges.up.remote = Cloud | the nearest known name is 'cloud'
            listener { OPEN, port = 18830 } | must not create a loop
            listener { allow_anonymous = true, port = 1883, rules = [{ ALLOW ["#"] }] }, local.server = localhost | must not create a loop
            listener.max_packet_size = 1MB | local.max_packet_size
            listener.users.a = "$argon2id$v=19$m=1" | Argon2 is not supported
            listener.users.a = "$7$101$AAAA$AA" | incomplete or damaged
            listener.users.a = "a:$7$101$AAAA$AA" | remove the name and the colon
            listener.users.a = ${EMQXDQ_A} | write "${EMQXDQ_A}" with the quotes
            bridges.up.remote_topic = "${clientid}/${topic}" | have each publisher put its name
            """)
    void refuses(String more, String problem) {
        assertThatThrownBy(() -> load(more))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining(problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            rules = [{ ALLOW ["d/#"] }] | nobody can connect
            users.a = "${EMQXDQ_A}", rules = [{ ALLOW ["d/#"] }] | set their variables
            USER, rules = [{ username = b, ALLOW ["d/#"] }] | no rule
            USER, rules = [{ ALLOW ["${username}/#"] }] | no rule
            USER, rules = [{ username = "${EMQXDQ_BLANK}", ALLOW ["#"] }] | no rule
            USER, rules = [{ clientid = "${EMQXDQ_BLANK}", ALLOW ["#"] }] | no rule
            USER, rules = [{ clientid = "${EMQXDQ_UNSET}", ALLOW ["#"] }] | no rule
            USER, rules = [{ username = "${EMQXDQ_BLANK}", DENY ["#"] }, { ALLOW ["#"] }] | no rule
            USER, rules = [{ DENY ["d/#"] }, { ALLOW ["#"] }] | no rule
            allow_anonymous = true, rules = [{ ALLOW ["d/${username}"] }] | no rule
            """)
    void findsThatNoDeviceCanPublish(String listener, String cause) throws IOException {
        Configuration configuration = load("listener { " + listener + " }");

        assertThat(PublishAccess.obstacle(configuration, configuration.bridges().get("up"))
                        .orElseThrow())
                .contains(cause);
    }

    @Test
    void keepsNumericUserNamesInYamlAndWarnsOfOtherNames() throws IOException {
        Path file = Files.writeString(directory.resolve("a.yaml"), """
                remotes: {010: {server: localhost}}
                listener:
                  users: {0017: "%1$s", 15: "%1$s", no: "%1$s"}
                """.formatted(HASH));

        Configuration configuration = ConfigurationLoader.ofFile(file, null, name -> null);

        assertThat(configuration.queues().listener().users()).containsOnlyKeys("0017", "15", "no");
        assertThat(configuration.notices()).anyMatch(notice -> notice.text().contains("line 1 as '8'"));
    }
}
