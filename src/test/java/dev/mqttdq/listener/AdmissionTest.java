package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.ingress.direct.ClientProblems;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.report.ClientReports;
import dev.mqttdq.listener.transport.ConnectionLimit;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class AdmissionTest {

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final AtomicInteger backlog = new AtomicInteger(10_000);
    private Listener settings = ListenerFixture.open(0);
    private final ConnectionLimit limit = new ConnectionLimit(
            () -> settings, new ConnectionLimit.Resources(128 << 20, () -> Integer.MAX_VALUE, () -> 0), () -> 0);
    private final Admission admission = new Admission(
            Limits.DEFAULT, limit, new ClientReports(new ClientProblems(), meters, () -> 0), meters, backlog::get);
    private final List<EmbeddedChannel> channels = new ArrayList<>();
    private final List<Integer> started = new ArrayList<>();

    @Test
    void startsTheNewestOfTheQuietestNetworkOnceTheBacklogIsGone() {
        List.of("127.0.0.2", "127.0.0.1", "127.0.0.1", "127.0.0.1").forEach(this::connect);
        admission.loginEnded(channels.get(2));
        poll(5);
        assertThat(started).isEmpty();

        backlog.set(0);
        poll(1);

        assertThat(started).containsExactly(0, 3, 1);
    }

    @Test
    void aLastingBacklogDoesNotStopAllLogins() {
        connect("127.0.0.1");
        connect("127.0.0.1");

        poll(150);

        assertThat(started).containsExactly(1);
    }

    @Test
    void waitingConnectionsHaveTheirOwnLimit() {
        for (int i = 0; i < 4_001; i++) {
            connect("127.0.0.1");
        }

        assertThat(channels).filteredOn(channel -> !channel.isOpen()).containsExactly(channels.get(0));
    }

    @Test
    void onlyAuthenticatedConnectionsAtTheLimitCauseAWarning() {
        settings = Records.copy(Listener.class, settings, Map.of("maxConnections", 3));
        Collections.nCopies(5, "127.0.0.1").forEach(this::connect);
        assertThat(limit.warning()).isEmpty();

        channels.forEach(admission::loginEnded);

        assertThat(admission.admit(new EmbeddedChannel())).isFalse();
        assertThat(limit.warning())
                .hasValue("the listener refused connections at its limit of 3. Raise listener.max_connections");
        assertThat(meters.get("mqtt_dq_listener_max_connections").gauge().value())
                .isEqualTo(3);
    }

    @Test
    void furtherLoginsWaitForTheHandshakesInProgress() {
        fillWithHandshakes(device -> "127.1." + device / 250 + "." + device % 250);

        connect("127.0.0.2");
        admission.startWaiting();
        assertThat(started).isEmpty();

        admission.loginEnded(channels.get(7));
        admission.startWaiting();
        assertThat(started).containsExactly(limit.handshakes());
        assertThat(channels).allMatch(EmbeddedChannel::isOpen);
    }

    @Test
    void idleConnectionsEvictOnlyEachOther() {
        fillWithHandshakes(device -> "127.0.0.1");

        for (int i = 0; i <= Limits.DEFAULT.unauthenticated(); i++) {
            open("127.0.0.1");
        }

        assertThat(channels).filteredOn(channel -> !channel.isOpen()).containsExactly(channels.get(limit.handshakes()));
    }

    @Test
    void stalledHandshakesMakeWayForAnotherNetworkAtOnceAndForTheirOwnLater() {
        fillWithHandshakes(device -> "127.0.0.1");

        connect("127.0.0.2");
        assertThat(started).hasSize(1);
        sendClientHello();
        assertThat(channels).filteredOn(channel -> !channel.isOpen()).containsExactly(channels.get(0));

        connect("127.0.0.1");
        assertThat(started).hasSize(1);
        channels.get(1).advanceTimeBy(10, TimeUnit.SECONDS);
        admission.startWaiting();
        assertThat(started).hasSize(2);
    }

    private void fillWithHandshakes(IntFunction<String> addresses) {
        backlog.set(0);
        for (int device = 0; device < limit.handshakes(); device++) {
            open(addresses.apply(device));
            sendClientHello();
        }
    }

    private void sendClientHello() {
        admission.handshakeBegan(channels.get(channels.size() - 1));
    }

    private void connect(String address) {
        int index = channels.size();
        admission.awaitPermit(open(address), () -> started.add(index));
    }

    private EmbeddedChannel open(String address) {
        EmbeddedChannel channel = new EmbeddedChannel(DefaultChannelId.newInstance()) {
            @Override
            protected SocketAddress remoteAddress0() {
                return new InetSocketAddress(address, 1);
            }
        };
        channel.freezeTime();
        channels.add(channel);
        assertThat(admission.admit(channel)).isTrue();
        return channel;
    }

    private void poll(int times) {
        for (int i = 0; i < times; i++) {
            channels.get(0).advanceTimeBy(10, TimeUnit.MILLISECONDS);
            channels.get(0).runPendingTasks();
        }
    }
}
