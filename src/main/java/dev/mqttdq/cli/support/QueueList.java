package dev.mqttdq.cli.support;

import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.QueuePage;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Reads the pages of the queue list. */
public final class QueueList {

    private QueueList() {}

    /** The queues of all instances; none if queues are disabled. */
    public static ArrayNode read(ServiceClient service, Terminal terminal) {
        ArrayNode queues = JsonNodeFactory.instance.arrayNode();
        boolean more = !service.get(ServiceClient.API + "/queues/config")
                .path("enable")
                .asString()
                .equals("false");
        String cursor = "";
        while (more) {
            QueuePage page =
                    Responses.read(service.get(ServiceClient.API + "/queues?limit=1000" + cursor), QueuePage.class);
            queues.addAll(page.data());
            terminal.warnOfFailedNodes(page.meta().failedNodes());
            more = page.meta().hasnext();
            cursor = "&cursor=" + page.meta().cursor();
        }
        return queues;
    }
}
