package dev.mqttdq.api.rest;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.Overview;
import dev.mqttdq.api.Paging;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.security.SecurityConfiguration;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.cluster.view.ClusterViews;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.lifecycle.History;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.engine.OrphanQueue;
import jakarta.servlet.http.HttpServletRequest;
import java.security.Principal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The endpoints that the EMQX plugin's API does not have: the data of the web UI, and the operations on a bridge of
 * this instance.
 */
@RestController
@RequestMapping(PluginApi.BASE)
public class BridgesController {

    public record ActiveSettings(Map<String, Object> bridge, Map<String, Object> source, Map<String, Object> remote) {}

    @JsonNaming(SnakeCaseStrategy.class)
    record OrphanCounts(long messages, long keptMessages) {}

    private final ClusterViews views;
    private final ConfigurationStates configurations;
    private final BridgeOperations operations;
    private final History history;
    private final EtagResponses polled;

    BridgesController(
            ClusterViews views,
            ConfigurationStates configurations,
            BridgeOperations operations,
            History bridgeHistory,
            EtagResponses polled) {
        this.views = views;
        this.configurations = configurations;
        this.operations = operations;
        this.history = bridgeHistory;
        this.polled = polled;
    }

    @GetMapping("/bridges")
    public ResponseEntity<byte[]> overview(
            @RequestParam(required = false) @Nullable String limit,
            @RequestParam(required = false) @Nullable String cursor,
            HttpServletRequest request) {
        Paging paging = Paging.asked(limit, Paging.ALL.limit(), cursor);
        return polled.answer(Overview.of(
                views.current(),
                configurations.current(),
                operations.orphans(),
                paging,
                SecurityConfiguration.isViewer(request),
                request.getRemoteUser()));
    }

    @GetMapping("/bridges/{bridge}/settings")
    public ResponseEntity<ActiveSettings> settings(@PathVariable String bridge) {
        return PluginApi.json(settings(configurations.current().configuration(), bridge)
                .orElseThrow(() -> new UnknownBridgeException(bridge)));
    }

    /** The active settings of one bridge and its brokers, with defaults filled in and secrets masked. */
    public static Optional<ActiveSettings> settings(Configuration configuration, String bridge) {
        return Optional.ofNullable(configuration.bridges().get(bridge))
                .map(settings -> new ActiveSettings(
                        EffectiveConfiguration.bridge(configuration, settings),
                        EffectiveConfiguration.broker(configuration, settings.source()),
                        EffectiveConfiguration.broker(configuration, settings.remote())));
    }

    /** The last 24 hours of a bridge on this instance, at one point per minute. */
    @GetMapping("/bridges/{bridge}/history")
    ResponseEntity<History.Day> history(@PathVariable String bridge) {
        History.Day day = history.of(bridge);
        if (day.in().isEmpty()
                && !configurations.current().configuration().bridges().containsKey(bridge)) {
            throw new UnknownBridgeException(bridge);
        }
        return PluginApi.json(day);
    }

    @PostMapping("/bridges/{bridge}/pause")
    ResponseEntity<Void> pause(@PathVariable String bridge, @Nullable Principal user) {
        operations.pause(bridge, Pause.of(user, Instant.now()));
        return ResponseEntity.noContent().build();
    }

    @PostMapping("/bridges/{bridge}/resume")
    ResponseEntity<Void> resume(@PathVariable String bridge) {
        operations.resume(bridge);
        return ResponseEntity.noContent().build();
    }

    @PostMapping("/bridges/{bridge}/retry")
    ResponseEntity<Void> retry(@PathVariable String bridge) {
        operations.retry(bridge);
        return ResponseEntity.noContent().build();
    }

    @GetMapping("/orphans/{bridge}")
    ResponseEntity<OrphanCounts> countOrphans(@PathVariable String bridge) {
        return PluginApi.json(new OrphanCounts(operations.orphanedMessages(bridge), operations.orphanedCopies(bridge)));
    }

    @DeleteMapping("/orphans/{bridge}")
    ResponseEntity<List<OrphanQueue>> purgeOrphans(@PathVariable String bridge) {
        return PluginApi.json(operations.purgeOrphans(bridge));
    }
}
