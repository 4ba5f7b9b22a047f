package dev.mqttdq.cli.support;

import java.net.HttpURLConnection;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The argument that names a bridge or a message queue. If both have the name, it means the bridge. */
public final class BridgeOrQueue {

    @Parameters(index = "0", paramLabel = "NAME", description = "Name of a bridge or queue.")
    String name = "";

    @Option(names = "--queue", description = "NAME is a message queue, even if a bridge has that name.")
    boolean queue;

    private boolean resolved;

    public static BridgeOrQueue named(String name, boolean queue) {
        BridgeOrQueue target = new BridgeOrQueue();
        target.name = name;
        target.queue = queue;
        return target;
    }

    public String name() {
        return name;
    }

    public boolean isQueue(ServiceClient service) {
        if (!queue && !resolved) {
            queue = service.statusOf(ServiceClient.bridgePath(name) + "/settings") == HttpURLConnection.HTTP_NOT_FOUND
                    && service.statusOf(ServiceClient.queuePath(name)) == HttpURLConnection.HTTP_OK;
            resolved = true;
        }
        return queue;
    }

    /** Its path in the REST API. */
    public String path(ServiceClient service) {
        return isQueue(service) ? ServiceClient.queuePath(name) : ServiceClient.bridgePath(name);
    }
}
