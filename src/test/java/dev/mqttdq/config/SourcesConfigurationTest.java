package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.reload.ConfigurationSources;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The listener as a source, and the sources of queues. */
class SourcesConfigurationTest {

    private static final String DIRECT = """
            remotes.cloud.server = "broker.example.com:1883"
            bridges.up { source = listener, remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}" }
            queues.listener { allow_anonymous = true, rules = [{ allow = true, publish = true, topics = ["devices/#"] }] }
            """;

    private static Configuration load(String hocon) {
        return ConfigurationSources.hocon(hocon).load();
    }

    @Test
    void theListenerBlockMeansTheSameAtTheTopLevel() {
        Configuration topLevel = load(DIRECT.replace("queues.listener", "listener"));

        assertThat(topLevel.queues()).isEqualTo(load(DIRECT).queues());
        assertThat(topLevel.notices()).isEmpty();
        assertThat(topLevel.listenerBridges()).hasSize(1);
    }

    @Test
    void aRemoteNamedListenerKeepsItsMeaning() {
        Configuration configuration = load(DIRECT + "remotes.listener.server = \"other:1883\"");

        assertThat(configuration.listenerBridges()).isEmpty();
        assertThat(configuration.bridges().get("up").source().server()).isEqualTo("other:1883");
        assertThat(configuration.hasLocalBroker(List.of())).isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            local.max_packet_size = 1MB                             | false
            queues.declare.q { topic_filter = q, source = cloud }   | false
            queues.declare.q.topic_filter = q                       | true
            local.server = localhost                                | true
            bridges.up.remote = local                               | true
            notify.at = [local]                                     | true
            """)
    void thereIsALocalBrokerOnlyIfSomethingNamesOrUsesIt(String more, boolean expected) {
        Configuration configuration = load(DIRECT + more);

        assertThat(configuration.hasLocalBroker(
                        configuration.queues().declared().values()))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            listener.enabled = false                                | needs listener.enabled
            listener.rules = [{ allow = false, topics = [a] }]      | is set more than once
            bridges.up { source = local, queue.when_full = wait }   | only with source = listener
            bridges.up { unbatch = true, queue.when_full = wait }   | cannot be wait with unbatch
            bridges.up.queue { keep = latest, when_full = wait }    | cannot be wait with queue.keep
            bridges.up.restore_retained = true                      | keeps no retained messages
            bridges.up { source = cloud, remote = listener }        | declare a message queue
            queues.declare.q { topic_filter = q, source = clod }    | or a name in remotes
            queues.auto_create.regular.source = clod                | or a name in remotes
            remotes.cloud.clientid = a, queues.declare.q { topic_filter = q, source = cloud } | to a local broker with an inbound bridge
            """)
    void refusesWhatCannotWork(String more, String cause) {
        assertThatThrownBy(() -> load(DIRECT + more)).hasMessageContaining(cause);
    }

    @Test
    void warnsIfTheAcknowledgementPrecedesTheFsync() {
        assertThat(load(DIRECT + "bridges.up.queue.sync = os").notices())
                .anyMatch(notice -> notice.text().contains("acknowledges publishers before the fsync"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"bridges.up.filter_topic = sensors", "queues.listener.allow_anonymous = false"})
    void warnsIfNobodyMayPublish(String more) {
        assertThat(load(DIRECT + more).notices())
                .anyMatch(notice -> notice.text().contains("bridges.up receives nothing"));
    }
}
