package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.BrokerPolicy.Verdict;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.status.Warning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The gaps in a subscription at any source broker, in virtual time. */
@Tag("slow")
@Tag("ci")
class FirstHopScenariosTest {

    private static final String UP = """
            bridges.up { remote = cloud, proto_ver = v5, filter_topic = "a/#", remote_topic = "${topic}" }
            """;

    private ScriptedSite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @CsvSource({"20000, '', true", "100, '', true", "20000, local.max_reconnect_delay_s = 60, false"})
    void subscribesAsSoonAsTheLocalBrokerListens(int downMillis, String setting, boolean prompt) {
        site.start(UP + setting);
        site.loopback.setState(Link.State.REFUSING);
        site.local.restart();
        site.run(Duration.ofMillis(downMillis));

        site.loopback.setState(Link.State.UP);
        site.run(Duration.ofMillis(300));
        site.local.publish("a/1", "x");
        site.run();

        assertThat(site.cloud.values("a/1")).hasSize(prompt ? 1 : 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "local.profile = emqx"})
    void subscribesAsSoonAsAProxyStopsResetting(String setting) {
        site.start(UP + setting);
        site.loopback.refusesWithReset = true;
        site.loopback.setState(Link.State.REFUSING);
        site.local.restart();
        site.run(Duration.ofSeconds(20));

        site.loopback.setState(Link.State.UP);
        site.run(Duration.ofMillis(300));
        site.local.publish("a/1", "x");
        site.run();

        assertThat(site.cloud.values("a/1")).containsExactly("x");
    }

    @Test
    void aLocalBrokerThatKeepsClosingAfterConnectGetsTheBackOff() {
        AtomicInteger connects = closeAfterEachConnect();
        site.start(UP);
        site.run(Duration.ofMinutes(1));

        connects.set(0);
        site.run(Duration.ofMinutes(1));

        assertThat(connects).hasValueBetween(6, 16);
    }

    @Test
    void aRestartOfThatBrokerEndsTheBackOff() {
        closeAfterEachConnect();
        site.start(UP);
        site.run(Duration.ofMinutes(1));
        site.loopback.setState(Link.State.REFUSING);
        site.run(Duration.ofSeconds(11));

        site.local.model.policies.remove(site.local.model.policies.size() - 1);
        site.loopback.setState(Link.State.UP);
        site.run(Duration.ofMillis(400));

        assertThat(site.bridge("up").localConnected()).isTrue();
    }

    private AtomicInteger closeAfterEachConnect() {
        AtomicInteger connects = new AtomicInteger();
        site.local.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                connects.incrementAndGet();
                return Verdict.CLOSE;
            }
        });
        return connects;
    }

    @Test
    void aRefusedLoginKeepsItsBackOff() {
        AtomicInteger attempts = new AtomicInteger();
        site.local.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                attempts.incrementAndGet();
                return Verdict.reject(0x86);
            }
        });

        site.start(UP);

        assertThat(attempts).hasValueBetween(10, 20);
    }

    /** The edit rebuilds the bridge, so the refusal and the login belong to different connections. */
    @Test
    void aSessionThatResumesAfterRefusedCredentialsWarnsOfPossibleLoss() {
        site.start(UP + "local { username = dq, password = old }");
        BrokerPolicy refusing = refuseCredentials();

        site.local.model.policies.remove(refusing);
        site.reload(UP + "local { username = dq, password = new }");

        assertThat(site.bridge("up").statusReason())
                .startsWith("Possible message loss at the source")
                .contains("refused the credentials");
    }

    @Test
    void aLaterReconnectDoesNotRepeatThatWarning() {
        site.start(UP);
        site.local.model.policies.remove(refuseCredentials());
        site.run(Duration.ofMinutes(6));

        site.loopback.cut();
        site.run(Duration.ofSeconds(5));

        assertThat(site.bridge("up").statusReason()).isNull();
    }

    private BrokerPolicy refuseCredentials() {
        BrokerPolicy refusing = new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                return Verdict.reject(0x87);
            }
        };
        site.local.model.policies.add(refusing);
        site.loopback.cut();
        site.run(Duration.ofSeconds(20));
        return refusing;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aRestartNeitherLosesNorRepeatsWhatTheBrokerHasSent(int qos) {
        site.local.model.queueing.add(ModelBroker.Queueing.QUEUES_QOS_0);
        site.start(UP);
        IntStream.range(0, 600)
                .forEach(i -> site.scheduler.after(
                        Duration.ofMillis(i),
                        () -> site.local.model.route(Publication.of("a/1", Integer.toString(i), qos, false), null)));
        site.run(Duration.ofMillis(50));

        site.stop();
        site.start(UP);

        assertThat(site.cloud.values("a/1")).hasSize(600).isEqualTo(site.local.values("a/1"));
    }

    @Test
    void forwardsATopicInWhichTheBrokerHasReplacedDots() {
        site.local.model.policies.add(new BrokerPolicy() {
            @Override
            public String effectiveFilter(String filter) {
                return filter.replace('.', '/');
            }
        });
        site.start(UP + "bridges.up { filter_topic = \"v1.0/#\", exclude_topic = \"v1.0/private\" }");

        site.local.publish("v1/0/a", "public");
        site.local.publish("v1/0/private", "private");
        site.run();

        assertThat(site.cloud.values("#")).containsExactly("public");
    }

    @ParameterizedTest
    @CsvSource({"$SYS/broker/publish/messages/dropped, 0", "$SYS/broker/version, mosquitto version 2.0.11"})
    void lossIsUnobservableUntilTheBrokerOffersACounter(String topic, String payload) {
        site.start(UP);
        assertThat(site.bridge("up").sourceReport().warnings())
                .extracting(Warning::kind)
                .containsExactly("loss_unobservable");

        site.local.publish(topic, payload);
        site.run();

        assertThat(site.bridge("up").sourceReport().warnings()).isEmpty();
    }
}
