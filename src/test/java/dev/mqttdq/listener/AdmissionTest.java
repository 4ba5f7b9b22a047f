package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.value.Records;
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
import org.junit.jupiter.api.Test;

class AdmissionTest {

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final AtomicInteger backlog = new AtomicInteger(10_000);
    private Listener settings = ListenerFixture.open(0);
    private final ConnectionLimit limit =
            new ConnectionLimit(() -> settings, ConnectionLimit.Resources.HEAP_ONLY, () -> 0);
    private final Admission admission =
            new Admission(Limits.DEFAULT, limit, new ListenerReports(meters, () -> 0), meters, backlog::get);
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

    private void connect(String address) {
        EmbeddedChannel channel = new EmbeddedChannel(DefaultChannelId.newInstance()) {
            @Override
            protected SocketAddress remoteAddress0() {
                return new InetSocketAddress(address, 1);
            }
        };
        channel.freezeTime();
        int index = channels.size();
        channels.add(channel);
        assertThat(admission.admit(channel)).isTrue();
        admission.awaitPermit(channel, () -> started.add(index));
    }

    private void poll(int times) {
        for (int i = 0; i < times; i++) {
            channels.get(0).advanceTimeBy(10, TimeUnit.MILLISECONDS);
            channels.get(0).runPendingTasks();
        }
    }
}
