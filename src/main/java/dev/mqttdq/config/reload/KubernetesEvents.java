package dev.mqttdq.config.reload;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kubernetes Events on the service's ConfigMap. Any thread may add one; {@link ConfigMapWatch} sends them when the API
 * is reachable.
 */
public final class KubernetesEvents {

    private static final Logger log = LoggerFactory.getLogger(KubernetesEvents.class);
    private static final int MAX_PENDING = 100;
    private static final int MAX_MESSAGE_LENGTH = 1_000;

    private final BlockingQueue<Event> pending = new ArrayBlockingQueue<>(MAX_PENDING);
    private final String pod;
    private final InstantSource clock;

    public KubernetesEvents(String pod, InstantSource clock) {
        this.pod = pod;
        this.clock = clock;
    }

    void normal(String reason, String message) {
        add("Normal", reason, message);
    }

    public void warning(String reason, String message) {
        add("Warning", reason, message);
    }

    private void add(String type, String reason, String message) {
        String now = clock.instant().truncatedTo(ChronoUnit.SECONDS).toString();
        Event event = new EventBuilder()
                .withType(type)
                .withReason(reason)
                .withMessage(pod + ": " + message.substring(0, Math.min(message.length(), MAX_MESSAGE_LENGTH)))
                .withNewSource("mqtt-dq", pod)
                .withFirstTimestamp(now)
                .withLastTimestamp(now)
                .withCount(1)
                .build();
        while (!pending.offer(event)) {
            pending.poll();
        }
    }

    /** Sends the pending events. One that cannot be sent is dropped, because the log has the same information. */
    void send(KubernetesClient client, ObjectMeta configMap) {
        for (Event event = pending.poll(); event != null; event = pending.poll()) {
            Event addressed = new EventBuilder(event)
                    .withNewMetadata()
                    .withGenerateName(configMap.getName() + "-")
                    .endMetadata()
                    .withNewInvolvedObject()
                    .withApiVersion("v1")
                    .withKind("ConfigMap")
                    .withNamespace(configMap.getNamespace())
                    .withName(configMap.getName())
                    .withUid(configMap.getUid())
                    .endInvolvedObject()
                    .build();
            try {
                client.v1().events().resource(addressed).create();
            } catch (KubernetesClientException e) {
                log.warn("Cannot create the Kubernetes Event {}: {}", event.getReason(), e.getMessage());
            }
        }
    }
}
