package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An outbound bridge waits for the inbound ones of its remote, but not for ever. */
@Tag("slow")
@Tag("simulation")
class SendGateScenariosTest {

    private static final BrokerPolicy REFUSES_INBOUND = new BrokerPolicy() {
        @Override
        public Verdict onConnect(ModelConnection connection) {
            return connection.clientId.endsWith("down") ? Verdict.reject(0x87) : Verdict.ACCEPT;
        }
    };

    private ScriptedSite site;

    @BeforeEach
    void start(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        site.cloud.model.policies.add(REFUSES_INBOUND);
        site.begin("""
                bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
                bridges.down { source = cloud, remote = local, filter_topic = "b/#", remote_topic = "${topic}" }
                """);
        site.run(Duration.ofSeconds(1));
    }

    @AfterEach
    void close() {
        site.close();
    }

    @Test
    void aRefusedInboundLoginDoesNotStallAFlappingLink() {
        for (int sent = 1; sent <= 150; sent++) {
            site.local.publish("a/x", "n" + sent);
            site.run(Duration.ofSeconds(1));
            if (sent % 6 == 0) {
                site.uplink.cut();
            }
        }

        assertThat(site.cloud.values("a/x")).hasSize(150);
    }

    @Test
    void theWaitAppliesAgainOnceTheInboundBridgeHasWorked() {
        site.run();
        site.cloud.model.policies.remove(REFUSES_INBOUND);
        site.run();
        site.cloud.model.policies.add(REFUSES_INBOUND);

        site.uplink.cut();
        site.local.publish("a/x", "request");

        site.run(Duration.ofSeconds(8));
        assertThat(site.cloud.values("a/x")).isEmpty();
        site.run(Duration.ofSeconds(4));
        assertThat(site.cloud.values("a/x")).containsExactly("request");
    }
}
