package dev.mqttdq.api.actuator;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.Overview;
import dev.mqttdq.api.Paging;
import dev.mqttdq.api.rest.BridgesController;
import dev.mqttdq.api.security.AuditLog;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.engine.OrphanQueue;
import java.security.Principal;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.stereotype.Component;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/** {@code /actuator/bridges}: the bridges of this instance only, with their settings and operations. */
@Component
@Endpoint(id = "bridges")
class BridgesEndpoint {

    private final LocalNode node;
    private final ConfigurationStates configurations;
    private final BridgeOperations operations;

    BridgesEndpoint(LocalNode node, ConfigurationStates configurations, BridgeOperations operations) {
        this.node = node;
        this.configurations = configurations;
        this.operations = operations;
    }

    @ReadOperation
    Overview bridges() {
        return Overview.of(node.current(), configurations.current(), operations.orphans(), Paging.ALL, false, null);
    }

    @ReadOperation
    @Nullable
    Details bridge(@Selector String bridge) {
        Configuration configuration = configurations.current().configuration();
        return node.current()
                .bridge(bridge)
                .map(state -> new Details(
                        state, BridgesController.settings(configuration, bridge).orElse(null)))
                .orElse(null);
    }

    @WriteOperation
    WebEndpointResponse<Void> operate(@Selector String bridge, Action action, @Nullable Principal user) {
        RequestContextHolder.currentRequestAttributes()
                .setAttribute(AuditLog.WHAT, action.name().toLowerCase(Locale.ROOT), RequestAttributes.SCOPE_REQUEST);
        try {
            switch (action) {
                case PAUSE -> operations.pause(bridge, Pause.of(user, Instant.now()));
                case RESUME -> operations.resume(bridge);
            }
        } catch (UnknownBridgeException unknown) {
            return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NOT_FOUND);
        }
        return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NO_CONTENT);
    }

    @DeleteOperation
    WebEndpointResponse<List<OrphanQueue>> purgeOrphans(@Selector String bridge) {
        try {
            return new WebEndpointResponse<>(operations.purgeOrphans(bridge));
        } catch (UnknownBridgeException unknown) {
            return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NOT_FOUND);
        }
    }

    @JsonInclude(JsonInclude.Include.ALWAYS)
    record Details(BridgeSnapshot state, BridgesController.@Nullable ActiveSettings settings) {}

    enum Action {
        PAUSE,
        RESUME
    }
}
