package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TestBroker;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is said of a configuration before it is put into force. */
@Tag("slow")
class ChangeNoticesIT {

    private static final String BRIDGE = "{ remote = away, filter_topic = \"%s/#\", remote_topic = \"${topic}\" %s }\n";
    private static final String REMOTE = "remotes { away { server = \"127.0.0.1:1\" } }\n";

    @TempDir
    Path directory;

    private static String bridge(String name, String filter, String more) {
        return "bridges." + name + " " + BRIDGE.formatted(filter, more);
    }

    @Test
    void dryRunReportsTheEffectOnQueuedMessages() {
        try (TestBroker site = TestBroker.started();
                ServiceProcess service = ServiceProcess.builder("notices", directory.resolve("data"))
                        .config(REMOTE
                                + bridge("off", "off", "")
                                + bridge("gone", "gone", "")
                                + bridge("old", "old", ""))
                        .property("mqtt-dq.local.server", site.address())
                        .inside()
                        .start()
                        .awaitReady();
                Publisher publisher = Publisher.to(site)) {
            publisher.publishEach(3, 1, "off/1", "gone/1", "old/1");
            for (String name : new String[] {"off", "gone", "old"}) {
                service.status().await(name, stats -> stats.enqueue() == 3);
            }

            String next =
                    REMOTE + bridge("off", "off", ", enable = false") + bridge("new", "old", ", renamed_from = old");
            HttpResponse<String> answer =
                    service.exchange(service.authorized(service.restRequest("/config?dry_run=true"))
                            .PUT(BodyPublishers.ofString(next)));

            assertThat(ServiceProcess.parse(answer).path("notices").toString())
                    .contains(
                            "Bridge off: this change leaves its 3 queued messages and 0 dead letters in an orphaned",
                            "Bridge gone: this change leaves its 3 queued messages",
                            "bridges.new takes over the 3 messages of old");
        }
    }
}
