package dev.mqttdq.listener.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.ingress.direct.ClientProblems;
import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.listener.FakeRouting;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.publish.PublishRefusal;
import dev.mqttdq.response.ListenerView.LastRefusal;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** A device that is refused all the time, also under changing client IDs, hides no other. */
@ExtendWith(OutputCaptureExtension.class)
class ClientRefusalsTest {

    @Test
    void anotherClientIsLoggedAtOnceAndTheLogStaysBounded(CapturedOutput output) {
        ClientReports reports = new ClientReports(new ClientProblems(), new SimpleMeterRegistry(), () -> 0);
        for (int i = 0; i < 1_000; i++) {
            reports.refusedPublish(
                    new ClientName("stolen", Integer.toString(i)),
                    "flood/1",
                    List.of(),
                    PublishRefusal.LOCKED_OUT,
                    0,
                    true);
        }

        reports.refusedPublish(new ClientName("pump", "7"), "typo/1", List.of(), PublishRefusal.NO_RULE, null, false);

        assertThat(output.getOut()).contains("typo/1 from pump/7");
        assertThat(output.getOut().lines().filter(line -> line.contains("flood/1")))
                .hasSizeLessThan(10);
    }

    @Test
    void refusedSubscriptionsDegradeTheInstanceOnlyFromTheSecondClient() {
        ListenerSources sources = new ListenerSources();
        sources.attach("readings", new FakeRouting.Store());
        ClientReports reports = new ClientReports(sources.problems(), new SimpleMeterRegistry(), () -> 0);

        reports.refusedSubscription(
                new ClientName("pump", "7"), "broadcast", List.of(), "no queue", null, "advice", false);
        reports.refusedSubscription(new ClientName("pump", "7"), "time", List.of(), "no queue", null, "advice", false);
        assertThat(sources.problems().recent(0)).hasSize(1);
        assertThat(sources.bridgesMayMissMessages(0)).isFalse();

        reports.refusedSubscription(
                new ClientName("fan", "2"), "broadcast", List.of(), "no queue", null, "advice", false);
        assertThat(sources.bridgesMayMissMessages(0)).isTrue();
    }

    @Test
    void theListKeepsTheRefusalsOfOthers() {
        RecentRefusals recent = new RecentRefusals();
        for (int i = 0; i < 5; i++) {
            recent.add(new LastRefusal(Instant.EPOCH, "7", "pump", "typo/" + i, "denied", "publish", null));
        }

        for (int i = 0; i < 1_000; i++) {
            recent.add(new LastRefusal(Instant.EPOCH, "id-" + i, "stolen", "a", "denied", "publish", null));
        }

        assertThat(recent.all()).hasSize(30).extracting(LastRefusal::topic).endsWith("typo/4", "typo/3", "typo/2");
    }
}
