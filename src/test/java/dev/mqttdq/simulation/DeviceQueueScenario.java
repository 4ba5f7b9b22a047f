package dev.mqttdq.simulation;

/** A site with a listener, and the queue {@code q} on {@code d/+/cmd/#}. */
abstract class DeviceQueueScenario extends WorkQueueScenario {

    static final String DEVICES = "consumers = devices";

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

    String findings() {
        return stats().findings().toString();
    }
}
