package dev.mqttdq.api.actuator;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.security.AuditLog;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.status.Pause;
import java.security.Principal;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.stereotype.Component;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import tools.jackson.databind.node.ObjectNode;

/** {@code /actuator/queues}: the message queues of this instance only, with their settings and statistics. */
@Component
@Endpoint(id = "queues")
class QueuesEndpoint {

    private final MessageQueues queues;
    private final ConfigurationStates configurations;

    QueuesEndpoint(MessageQueues queues, ConfigurationStates configurations) {
        this.queues = queues;
        this.configurations = configurations;
    }

    @ReadOperation
    ObjectNode queues() {
        ObjectNode json = PluginApi.object().put("enabled", queues.isEnabled()).putPOJO("problems", queues.problems());
        json.putArray("queues").addAll(queues.queues().stream().map(this::json).toList());
        return json;
    }

    @ReadOperation
    @Nullable
    ObjectNode queue(@Selector String queue) {
        return queues.find(queue).map(this::json).orElse(null);
    }

    @WriteOperation
    WebEndpointResponse<Void> operate(@Selector String queue, BridgesEndpoint.Action action, @Nullable Principal user) {
        if (queues.find(queue).isEmpty()) {
            return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NOT_FOUND);
        }
        RequestContextHolder.currentRequestAttributes()
                .setAttribute(AuditLog.WHAT, action.name().toLowerCase(Locale.ROOT), RequestAttributes.SCOPE_REQUEST);
        queues.pause(queue, action == BridgesEndpoint.Action.PAUSE ? Pause.of(user, Instant.now()) : null);
        return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NO_CONTENT);
    }

    private ObjectNode json(QueueView queue) {
        boolean declared = queue.definition().declared();
        Map<String, String> variables =
                declared ? configurations.current().configuration().variables() : Map.of();
        return PluginApi.object()
                .put("name", queue.definition().name())
                .put("declared", declared)
                .put("paused", queue.pause() != null)
                .putPOJO(
                        "settings",
                        EffectiveConfiguration.queue(queue.definition().settings(), variables))
                .putPOJO("stats", queue.stats());
    }
}
