package dev.mqttdq.simulation;

import java.time.Duration;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A site with a listener, and the queue {@code q} on {@code d/+/cmd/#}. */
abstract class DeviceQueueScenario extends WorkQueueScenario {

    static final String DEVICES = "consumers = devices";

    static final String RESULTS = "queues.declare.results { topic_filter = unused }\n";

    /** The filter that every client may subscribe to. */
    String allowed = "$queue/#";

    /** Further lines of the configuration. */
    String more = "";

    @Override
    String queue(String settings) {
        return """
                queues.declare.q { topic_filter = "d/+/cmd/#", is_lastvalue = false, %s }
                listener {
                  allow_anonymous = true
                  rules = [{ allow = true, topics = ["%s"] }, { allow = true, publish = true, topics = ["#"] }]
                }
                %s
                """.formatted(settings, allowed, more);
    }

    ModelFirmware device(int number) {
        return new ModelFirmware(site, "pump-" + number, "$queue/q/d/" + number + "/cmd/#");
    }

    /** Consumes the queue {@code results}. */
    List<JsonNode> outcomes() {
        ModelWorkers readers = new ModelWorkers(site);
        readers.jobTime = any -> Duration.ZERO;
        ModelWorkers.Worker reader = readers.start("$queue/results", 1);
        site.run(Duration.ofSeconds(20));
        reader.leave();
        return readers.succeeded.stream().map(JsonMapper.shared()::readTree).toList();
    }

    String findings() {
        return stats().findings().toString();
    }
}
