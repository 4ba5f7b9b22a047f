package dev.mqttdq.cli.mosquitto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Route;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.Qos;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("ci")
class MosquittoImportTest {

    private static final String BRIDGE = "connection hq\naddress hq.example\n";

    @TempDir
    Path directory;

    private String convert(String text) throws IOException {
        return MosquittoImport.convert(Files.writeString(directory.resolve("m.conf"), text.replace(';', '\n')));
    }

    private Configuration load(String text) throws IOException {
        Configuration loaded = ConfigurationLoader.ofFile(
                Files.writeString(directory.resolve("out.conf"), convert(text)), null, name -> null);
        assertThat(loaded.notices().toString()).as(text).doesNotContain("no effect");
        return loaded;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "bridge_protocol_version mqttv50;", "bridge_protocol_version mqttv311;try_private false;"})
    void aHubRequiresTheTagsThatEndItsLoop(String options) throws IOException {
        String both = options + "topic # both 1;";

        Configuration hub = load("connection a;address a.example;" + both + "connection b;address b.example;" + both);

        assertThat(hub.bridges().values())
                .hasSize(4)
                .allMatch(bridge -> bridge.needsSiteTagAt(bridge.source()) && bridge.needsSiteTagAt(bridge.remote()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a:1884, b:1885", "a:1884,b:1885", "a:1884 , b:1885,"})
    void commasSeparateAddresses(String addresses) throws IOException {
        assertThat(load("connection hq;address " + addresses + ";topic house/# out 1")
                        .remotes()
                        .get("hq")
                        .servers())
                .hasToString("[a:1884, b:1885]");
    }

    @Test
    void aLevelThatIsNamedStarIsBridged() throws IOException {
        assertThat(load(BRIDGE + "topic rooms/*/+/set in 1")
                        .bridges()
                        .get("hq-in")
                        .filterTopic()
                        .matches("rooms/*/a/set"))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic # out 1 “” site/", "remote_username site–7", "remote_password a\u200bb"})
    void aCharacterFromAWebPageGetsARemark(String line) throws IOException {
        assertThat(convert(BRIDGE + "topic a out;" + line)).contains("m.conf:4", "web page");
    }

    @Test
    void aNoBreakSpaceAfterAnOptionIsNamed() {
        assertThatThrownBy(() -> convert(BRIDGE + "topic\u00a0house/# out 1"))
                .hasMessageContaining("m.conf:3: has a no-break");
    }

    @Test
    void noCombinationOfOptionsGivesAnIneffectiveSetting() throws IOException {
        List<String> options = List.of(
                "remote_clientid depot-3",
                "keepalive_interval 30",
                "topic a/# out 1",
                "topic b/# in 1",
                "topic c/# both 1",
                "topic # out 2 d/ e/",
                "topic # in 1 a/ f/",
                "topic # in 1 g/ e/",
                "bridge_protocol_version mqttv50",
                "bridge_protocol_version mqttv311",
                "bridge_receive_maximum 5",
                "bridge_session_expiry_interval 60",
                "cleansession true",
                "bridge_outgoing_retain false",
                "notification_topic up",
                "notification_topic c/state",
                "address one.example two.example");
        Random random = new Random(1);
        for (int i = 0; i < 100; i++) {
            assertThat(remote(options.stream()
                            .filter(any -> random.nextInt(3) == 0)
                            .collect(Collectors.joining(";"))))
                    .isNotNull();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            listener 1883;use_username_as_clientid true | ''                              | one connection for each login
            listener 1883;max_connections 3             | ''                              | needs a connection
            clientid_prefixes plant-                    | ''                              | set local.clientid_prefix
            max_keepalive 30                            | ''                              | set local.keepalive_s
            persistence true                            | bridge_protocol_version mqttv31 | cannot subscribe with MQTT 3.1
            """)
    void warnsOfWhatWouldLockOutItsClients(String broker, String option, String warning) throws IOException {
        assertThat(convert(broker + ";" + BRIDGE + "topic a/# in 1;" + option))
                .containsPattern("WARNING: [^\\n]*" + warning);
    }

    @Test
    void aPasswordWithoutTlsStaysValid() throws IOException {
        assertThat(remote("topic a/# out 1;remote_username u;remote_password p")
                        .ssl()
                        .enable())
                .isFalse();
    }

    @Test
    void refusesMoreTopicsThanABridgeCanHave() {
        assertThatThrownBy(() -> convert(BRIDGE + "topic a/# out 1;".repeat(10_000)))
                .hasMessageContaining("more than 1000 topic lines");
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic a/# out 1", "topic a/# out 1;topic # out 1 b/ c/", "topic a/# both 1"})
    void withoutANamedVersionMqtt5IsTriedFirst(String options) throws IOException {
        assertThat(convert(BRIDGE + options))
                .doesNotContain("proto_ver =", "defaults", "max_inflight =", "verify_peer");
        assertThat(load(BRIDGE + options).bridges().get("hq-out").protoVer()).isEqualTo(ProtocolVersion.V5);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            topic a/# out 2                                 | PERSISTENT | false
            topic a/# out 1                                 | CLEAN      | false
            topic a/# out 2;cleansession true               | CLEAN      | false
            topic a/# out 2;remote_clientid depot           | CLEAN      | true
            topic a/# out 2;bridge_protocol_version mqttv31 | CLEAN      | true
            topic a/# out 2;topic # out 1 b/ c/;bridge_protocol_version mqttv50 | CLEAN      | true
            """)
    void keepsTheRemoteSessionForQos2OrSaysWhyNot(String options, BridgeSettings.RemoteSession session, boolean warns)
            throws IOException {
        assertThat(load(BRIDGE + options).bridges().get("hq-out").remoteSession())
                .isEqualTo(session);
        assertThat(convert(BRIDGE + options).contains("a disconnect duplicates"))
                .isEqualTo(warns);
    }

    @ParameterizedTest
    @CsvSource({"'', true", "remote_clientid depot, false", "notifications_local_only true, false"})
    void doesNotBridgeTheNotificationTopic(String option, boolean publishedAtRemote) throws IOException {
        Configuration imported = load(BRIDGE + "topic site/# out 1;notification_topic site/state;" + option);

        assertThat(imported.bridges().get("hq-out").excluded().matches("site/state"))
                .isTrue();
        assertThat(imported.notifying().at().contains("hq")).isEqualTo(publishedAtRemote);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            topic a/# out 1                                           | 14
            topic a/# in 1                                            | 14
            topic a/# both 1                                          | 14
            topic a/# out 2                                           | 14
            topic a/# in 1;remote_clientid depot                      | 14
            topic a/# both 1;cleansession true                        | 0
            topic a/# both 1;local_cleansession true                  | 14
            topic a/# both 1;cleansession true;local_cleansession false | 0
            topic a/# in 1;bridge_session_expiry_interval 172800      | 2
            topic a/# out 2;bridge_session_expiry_interval 172800     | 2
            """)
    void aSessionThatMosquittoKeepsLastsTwoWeeks(String options, int remoteDays) throws IOException {
        assertThat(load(BRIDGE + options).local().sessionExpiry()).hasDays(14);
        assertThat(remote(options).sessionExpiry()).hasDays(remoteDays);
    }

    @Test
    void saysThatSessionsExpire() throws IOException {
        assertThat(convert(BRIDGE + "topic a/# both 1").lines())
                .filteredOn(line -> line.startsWith("#") && line.contains("14 days"))
                .hasSize(2);
    }

    private BrokerSettings remote(String options) throws IOException {
        return Objects.requireNonNull(load(BRIDGE + options).remotes().get("hq"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridge_capath /certs",
                "bridge_cafile ca.pem",
                "bridge_tls_use_os_certs true # system",
                "bridge_psk c0ffee"
            })
    void neverTurnsTlsOff(String option) throws IOException {
        assertThat(remote(option).ssl())
                .extracting(SslSettings::enable, SslSettings::verify)
                .containsExactly(true, SslSettings.Verify.VERIFY_PEER);
        assertThat(convert(BRIDGE + option)).doesNotContain("c0ffee");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridge_ciphers A",
                "bridge_future_option 1",
                "bridge_alpn mqtt",
                "bridge_receive_maximum 5",
                "round_robin true",
                "remote_clientid pump"
            })
    void commentsOnEveryOptionThatItDoesNotKeep(String option) throws IOException {
        assertThat(convert(BRIDGE + option + ";topic a out")).contains("# m.conf:3: " + option + ": ");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            topic a/# out 1 # all of a      | local | a/1      | a/1
            topic # OUT #everything         | local | b        | b
            topic # out 1 x/ #note          | local | x/b      | b
            topic "hall 1/#" out 1 "" s/    | local | hall 1/t | s/hall 1/t
            topic /r/# both 1 "" s7         | hq    | s7/r/1   | /r/1
            topic /r/# both 1 "" s7         | local | /r/1     | s7/r/1
            topic y/+ out 1 old- new-       | local | old-y/1  | new-y/1
            """)
    void mapsTopics(String line, String broker, String topic, String expected) throws IOException {
        assertThat(Route.of(load(BRIDGE + line), topic, broker))
                .extracting(Route::remoteTopic)
                .containsExactly(expected);
    }

    @Test
    void replacesAnyPrefixAsPlainText() throws IOException {
        Random random = new Random(7);
        List<String> prefixes = List.of("", "a", "a/", "/", "a/b", "/a/");
        List<String> patterns = List.of("x", "x/#", "/x/+", "x/+/y", "/#");
        for (int round = 0; round < 60; round++) {
            String local = prefixes.get(random.nextInt(prefixes.size()));
            String remote = prefixes.get(random.nextInt(prefixes.size()));
            String pattern = patterns.get(random.nextInt(patterns.size()));
            String topic = pattern.replaceAll("[+#]", "1");
            mapsTopics(
                    "topic %s out 1 \"%s\" \"%s\"".formatted(pattern, local, remote),
                    "local",
                    local + topic,
                    remote + topic);
        }
    }

    @Test
    void trustsTheCaDirectory() throws IOException {
        assertThat(remote("bridge_capath /certs").ssl().cacertdir()).isEqualTo(Path.of("/certs"));
        assertThat(convert(BRIDGE + "bridge_capath /certs")).contains("subject alternative name");
    }

    @Test
    void anIncomingBridgeKeepsTheRetainFlagAsThePrivateProtocolDoes() throws IOException {
        for (String version : List.of("mqttv31", "mqttv311", "mqttv311;remote_clientid site")) {
            assertThat(remote("topic spBv1.0/STATE/# in 1;bridge_protocol_version " + version)
                            .protocol())
                    .isEqualTo(BrokerSettings.SourceProtocol.AUTO);
        }
    }

    @Test
    void keepsTheSubscriptionOptions() throws IOException {
        BrokerSettings remote = remote(
                "topic a in 1;bridge_protocol_version mqttv311;try_private false;keepalive_interval 20 # s;remote_username u;remote_password a #b;address ::1:1999 # lab");

        assertThat(remote.subscribeQos()).isEqualTo(Qos.AT_LEAST_ONCE);
        assertThat(remote.protoVer()).isEqualTo(ProtocolVersion.V4);
        assertThat(remote.keepalive()).hasSeconds(20);
        assertThat(remote.password().value()).isEqualTo("a #b");
        assertThat(remote.server()).isEqualTo("[::1]:1999");
        assertThat(remote("topic a in 1;cleansession true").sessionExpiry()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "listener 0 /run/m.sock;listener 1900, localhost:1900, requires authentication",
        "listener 8883;certfile c;listener 9001;protocol websockets;listener 1900 192.0.2.1, 192.0.2.1:1900, requires authentication",
        "listener 8883;certfile c, localhost:8883, uses TLS",
        "bind_address 192.0.2.9;port 1884, 192.0.2.9:1884, requires authentication",
        "port 1884;listener 8883;certfile c;bind_address 192.0.2.9, 192.0.2.9:1884, requires authentication",
        "bind_address 192.0.2.9, 192.0.2.9:1883, requires authentication",
        "certfile c;port 8883, localhost:8883, uses TLS",
        "listener 1900;allow_anonymous true;listener 1901;allow_anonymous false, localhost:1900, requires authentication",
        "per_listener_settings true;listener 1900;listener 1901;allow_anonymous true, localhost:1900, requires authentication",
        "allow_anonymous true;listener 1900;listener_allow_anonymous false, localhost:1900, requires authentication",
        "listener 1900;listener 1901;listener_allow_anonymous true, localhost:1900, requires authentication",
        "listener 1900;enable_proxy_protocol 2;listener 8883;certfile c, localhost:8883, uses TLS",
        "listener 1900;enable_proxy_protocol 2, localhost:1900, no PROXY header",
        "listener 1900;accept_protocol_versions 4, localhost:1900, without MQTT 5",
        "listener 9883;protocol http_api;listener 1900;protocol mqtt, localhost:1900, requires authentication",
        "listener 9883;protocol http_api, localhost:1883, the HTTP API",
        "listener 0 /run/m.sock, localhost:1883, Unix sockets"
    })
    void choosesAUsableListener(String listeners, String server, String warning) throws IOException {
        assertThat(load(listeners + ";" + BRIDGE).local().server()).isEqualTo(server);
        assertThat(convert(listeners + ";" + BRIDGE)).contains(warning);
    }

    @Test
    void asksForNoLoginAtAListenerThatAllowsAnonymousClients() throws IOException {
        String listener =
                "allow_anonymous false;listener 1900;listener_allow_anonymous true;accept_protocol_versions 4, 5;";

        assertThat(convert(listener + BRIDGE + "topic a out")).doesNotContain("WARNING");
    }

    @Test
    void warnsOfLoopsOnlyForBidirectionalTopics() throws IOException {
        assertThat(convert(BRIDGE + "topic a/# out;topic a/b in")).contains("BEFORE you start mqtt-dq");
        assertThat(convert(BRIDGE + "topic a/# out;topic b/# in")).doesNotContain("WARNING");
    }

    @Test
    void namesTheLineOfAMissingDirectory() {
        assertThatThrownBy(() -> convert("include_dir absent.d"))
                .hasMessageStartingWith("m.conf:1: include_dir absent.d")
                .hasMessageEndingWith("does not exist");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "topic a out 1",
                "topic a out 1;topic b in 1",
                "topic a both 1",
                "topic a/# in 1 x/;topic b/# in 1 y/",
                "topic a/# out 1 x/;topic b out"
            })
    void keepsAnExactClientId(String topics) throws IOException {
        assertThat(remote("remote_clientid pump-17;" + topics).link().clientid())
                .isEqualTo("pump-17");
        assertThat(convert(BRIDGE + topics)).contains("restore_retained = true");
        assertThat(convert(BRIDGE + "topic config/# in\n")).contains("restore_retained = true");
    }

    @Test
    void warnsIfOneConnectionIsNotEnough() throws IOException {
        String options = "remote_clientid pump-17;topic a/# in 1 x/;topic a/b in 1 y/";

        assertThat(remote(options).link().clientid()).isNull();
        assertThat(convert(BRIDGE + options)).contains("WARNING: used as a prefix");
    }

    @Test
    void returnsToThePrimaryUnlessTheAddressesAreEqual() throws IOException {
        assertThat(remote("address a b;topic a out").link().primaryRetry()).hasSeconds(30);
        assertThat(remote("address a b;round_robin true;topic a out").link().primaryRetry())
                .isZero();
    }

    @Test
    void theOptionsNameAfterACommaIsNoServer() throws IOException {
        assertThat(remote("address a:1,address b:2;topic a out").servers())
                .map(Object::toString)
                .containsExactly("a:1", "b:2");
    }

    @Test
    void incomingTopicsFailOverWithTheirClientId() throws IOException {
        String options = "addresses a:1 b:2;remote_clientid boat;topic a in 1";

        assertThat(remote(options).servers()).map(Object::toString).containsExactly("a:1", "b:2");
        assertThat(remote(options).link().clientid()).isEqualTo("boat");
    }

    @Test
    void keepsAnExplicitInflightLimit() throws IOException {
        assertThat(load("max_inflight_messages 1;" + BRIDGE + "topic a out 1")
                        .bridges()
                        .values())
                .extracting(bridge -> bridge.maxInflight())
                .containsExactly(1);
    }

    @Test
    void aCommentIsNoPartOfTheClientId() throws IOException {
        assertThat(convert("connection hub # head office;address hub.example;topic a out"))
                .contains("clientid_prefix = \"${node}.hub-out-\"");
    }

    @Test
    void bidirectionalTopicsUseOneConnectionUnlessThatWouldLowerTheQos() throws IOException {
        assertThat(convert(BRIDGE + "topic a/# both 1")).contains("clientid = \"${node}.hq\"");
        assertThat(convert(BRIDGE + "topic a/# both 2"))
                .doesNotContain("clientid =")
                .contains("doubles their traffic");
    }

    @Test
    void onlyBridgesWhoseMessagesCanComeBackGetASite() throws IOException {
        String result = convert(BRIDGE + "topic a/# both 1;topic cmd/# in 1 \"\" s7/;topic reply/# out 1 \"\" s7/");

        assertThat(ConfigurationSources.hocon("")
                        .property("mqtt-dq.data-dir", directory.toString())
                        .serviceLoader()
                        .load(ConfigFileFormats.parse("out.conf", result))
                        .bridges()
                        .values())
                .hasSize(4)
                .filteredOn(bridge -> bridge.site() != null)
                .extracting(BridgeSettings::name)
                .containsExactlyInAnyOrder("hq-out", "hq-in");
    }

    @Test
    void oneResultGivesEachSiteItsOwnClientIdsAndSite() throws IOException {
        Map<String, Object> file = ConfigFileFormats.parse("out.conf", convert(BRIDGE + "topic a/# both 1"));

        List<String> identities = new ArrayList<>();
        for (String node : List.of("one", "two")) {
            Map<String, BridgeSettings> bridges = ConfigurationSources.hocon("")
                    .property("mqtt-dq.node-name", node)
                    .property("mqtt-dq.data-dir", directory.resolve(node).toString())
                    .serviceLoader()
                    .load(file)
                    .bridges();
            BridgeSettings out = bridges.get("hq-out");
            assertThat(out.site()).isEqualTo(bridges.get("hq-in").site());
            assertThat(out.remote().link().clientid()).isEqualTo(node + ".hq");
            identities.addAll(List.of(out.site(), out.remote().clientidPrefix()));
        }

        assertThat(identities).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            topic a out                                 | queue.store_qos0 = false
            topic a out                                 | at most 20 messages in flight
            topic a out                                 | queues 1,000 messages by default
            topic a out                                 | $SYS/broker/connection
            topic a out                                 | The client IDs differ
            topic a out 1 x/;topic b out 1 y/           | The order holds only within a bridge
            topic a both 1;cleansession true            | cleansession true: mosquitto drops outgoing messages
            topic a out;max_queued_messages 5           | max_queued_messages 5: the queue is limited
            address hub.example 8884;topic a out        | WARNING: a port needs a colon
            topic # both "" ""                          | WARNING: the QoS is missing
            topic "a/#" out                             | WARNING: the quotes were removed
            topic a\tout                                | WARNING: the tab was read as a space
            topic a out;keepalive_interval 10m          | WARNING: mosquitto and the import read only the leading digits
            topic a out;restart_timeout 25              | max_reconnect_delay_s = 25
            topic a out;restart_timeout 5 40            | max_reconnect_delay_s = 40
            topic a out;keepalive_interval 0            | keepalive_s = 5
            topic a out;remote_password "x"             | remote_password: WARNING: quotes and comments
            topic a out;remote_username u # site        | WARNING: quotes and comments
            topic a out 1 "" ${node}/                   | WARNING: mosquitto uses this text literally
            topic a out;acl_file acl                    | acl_file acl: WARNING
            topic a out;plugin_opt_acl_file acl         | plugin_opt_acl_file acl: WARNING
            topic a out;plugin_opt_config_file dyn.json | plugin_opt_config_file dyn.json: WARNING
            per_listener_settings true;topic a out      | per_listener_settings true: WARNING: mosquitto 2.0.12 to 2.0.22
            topic a out;listener 1900;mount_point site/ | mount_point site/: WARNING
            topic a out;listener 1900;max_qos 0         | max_qos 0: WARNING
            """)
    void commentsOnDefaultsAndGlobalOptions(String lines, String remark) throws IOException {
        assertThat(convert(BRIDGE + lines)).contains(remark);
    }

    @Test
    void omitsTheQos0CommentIfMosquittoQueuesThemToo() throws IOException {
        assertThat(convert(BRIDGE + "topic a out;queue_qos0_messages true")).doesNotContain("store_qos0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic read $SYS/#", "user pump;topic devices/pump/#", "pattern write devices/%u/#"})
    void recognizesAnAclFile(String lines) {
        assertThatThrownBy(() -> convert(lines)).hasMessageContainingAll("an ACL file", "listener.rules");
    }

    @Test
    void warnsOfLinesThatGiveOneTopicDifferentPrefixes() throws IOException {
        assertThat(convert(BRIDGE + "topic a/# out 1 x/ y/;topic a/b out 1 x/ z/"))
                .contains("each bridge forwards a copy");
        assertThat(convert(BRIDGE + "topic a/# out 1 x/ y/;topic a/b out 1 x/ y/"))
                .doesNotContain("WARNING");
    }

    @Test
    void withoutTagsAtTheRemoteOnlyASiteOnBothBridgesBreaksALoop() throws IOException {
        String both = convert(BRIDGE + "topic a/# both 2") + "remotes.hq.require_site_tags = false\n";
        Path file = directory.resolve("out.conf");

        assertThat(ConfigurationLoader.ofFile(Files.writeString(file, both), null, name -> null)
                        .bridges())
                .hasSize(2);
        for (String change : List.of("bridges.hq-in.site = other", "local.require_site_tags = false")) {
            Files.writeString(file, both + change);
            assertThatThrownBy(() -> ConfigurationLoader.ofFile(file, null, name -> null))
                    .hasMessageContaining("must not create a loop");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridges.mqtt.hq {;server = \"hq:1883\";clientid = a;}",
                "bridges {;mqtt {;hq {;server = \"hq:1883\";username = a;};};}",
                "connectors.mqtt.hq.server = hq",
                "bridge.mqtt.aws.address = 192.0.2.1:1883;bridge.mqtt.aws.forwards = a/#,b/#",
                "bridge.aws.address = 192.0.2.1:1883"
            })
    void importAndCheckRecognizeTheBridgesOfEmqx(String lines) {
        assertThatThrownBy(() -> convert(lines)).hasMessageContainingAll("format of EMQX", "from-emqx.md");
        assertThatThrownBy(() -> ConfigurationLoader.ofFile(directory.resolve("m.conf"), null, name -> null))
                .hasMessageContainingAll("format of EMQX", "from-emqx.md");
    }
}
