package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A site whose remote is two separate mosquitto brokers. */
@RequiresPrograms("mosquitto")
@Tag("slow")
class StandbyIT {

    private static final String STATUS = "sites/boat";

    @Test
    void onlyAFailureOfThePrimaryMovesBothDirectionsAndTheyReturn(@TempDir Path directory) {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto primary = Mosquitto.started();
                Mosquitto standby = Mosquitto.started();
                TcpProxy toPrimary = TcpProxy.to(primary);
                TcpProxy toStandby = TcpProxy.to(standby);
                Subscriber device = Subscriber.to(local, "commands/#");
                Subscriber atPrimary = Subscriber.to(primary, "engine/#", STATUS);
                Subscriber atStandby = Subscriber.to(standby, "engine/#", STATUS);
                ServiceProcess service = ServiceProcess.builder("standby", directory)
                        .config("""
                                local.server = "127.0.0.1:%d"
                                remotes.shore { server = "%s", fallback_servers = ["%s"], primary_retry_s = 2 }
                                bridges.up { remote = shore, filter_topic = "engine/#" }
                                bridges.down { source = shore, remote = local, filter_topic = "commands/#" }
                                notify { at = [shore], topic = "%s" }
                                """.formatted(local.port(), toPrimary.address(), toStandby.address(), STATUS))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("down");
            assertThat(service.status().post("/remotes/shore/test", "").toString())
                    .contains("\"fallback\"", toStandby.address() + ": accepted");

            // The link fails, and both servers return together.
            toStandby.refuse();
            toPrimary.refuse();
            Publisher.publishAll(local, 20, 1, "engine/outage");
            await().until(() -> service.log().contains("up: cannot connect"));
            toPrimary.accept();
            toStandby.accept();
            await().until(() -> atPrimary.log().arrivals("engine/outage").size() >= 20);
            assertThat(atStandby.log().arrivals()).isEmpty();

            toPrimary.refuse();
            await().until(() -> lastStatus(atStandby).contains("uses the fallback server " + toStandby.address()));
            service.status().awaitOk("down");
            Publisher.publishAll(local, 1, 1, "engine/failover");
            Publisher.publishAll(standby, 1, 1, "commands/failover");
            awaitArrival(atStandby, "engine/failover");
            awaitArrival(device, "commands/failover");
            assertThat(service.json("/status").toString()).contains("uses the fallback server");
            await().until(() -> service.management("/actuator/prometheus")
                    .body()
                    .lines()
                    .anyMatch(line -> line.matches("mqtt_dq_server_in_use\\{role=\"fallback\".* 1.0")));

            // Commands wait at the standby when the primary returns, and a cut interrupts their delivery.
            toStandby.refuse();
            try (Publisher shore = Publisher.to(standby).payloadBytes(1_000)) {
                shore.publishEach(600, 1, "commands/backlog");
                assertThat(shore.awaitAcknowledged()).as("failed messages").isZero();
            }
            toPrimary.accept();
            await().until(() -> service.bridge("down").toString().contains("session_undrained"));
            toStandby.cutAfter(TcpProxy.Direction.TO_CLIENT, 250_000);
            toStandby.accept();
            await().atMost(Duration.ofMinutes(2)).until(() -> service.log().contains("drained and ended the session"));
            assertThat(device.awaitDistinct(601).outOfOrder()).isEmpty();
            Publisher.publishAll(standby, 1, 1, "commands/stale");
            Publisher.publishAll(local, 1, 1, "engine/return");
            Publisher.publishAll(primary, 1, 1, "commands/return");
            awaitArrival(atPrimary, "engine/return");
            awaitArrival(device, "commands/return");
            assertThat(lastStatus(atStandby)).contains("offline");
            assertThat(lastStatus(atPrimary)).contains("online").doesNotContain("fallback");

            toPrimary.refuse();
            await().until(() -> lastStatus(atStandby).contains("online"));
            service.status().awaitOk("down");
            Publisher.publishAll(standby, 1, 1, "commands/again");
            awaitArrival(device, "commands/again");
            assertThat(device.log().arrivals("commands/stale")).isEmpty();
        }
    }

    private static void awaitArrival(Subscriber subscriber, String topic) {
        await().until(() -> !subscriber.log().arrivals(topic).isEmpty());
    }

    private static String lastStatus(Subscriber subscriber) {
        List<Arrival> messages = subscriber.log().arrivals(STATUS);
        return messages.isEmpty() ? "" : messages.get(messages.size() - 1).text();
    }
}
