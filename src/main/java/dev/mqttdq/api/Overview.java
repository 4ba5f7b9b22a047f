package dev.mqttdq.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.cluster.view.ClusterView;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.Reload;
import dev.mqttdq.response.ClusterStatus;
import dev.mqttdq.response.PageMeta;
import dev.mqttdq.store.engine.OrphanQueue;
import dev.mqttdq.version.BuildInfo;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** All data of the web UI. Includes the state of the active configuration, but not its content. */
@JsonNaming(SnakeCaseStrategy.class)
public record Overview(
        ClusterStatus cluster,
        long uptimeSeconds,
        BuildInfo build,
        ConfigSummary config,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean fleet,
        List<BridgeSnapshot> bridges,
        PageMeta meta,
        List<OrphanQueue> orphans,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean viewer,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String user) {

    @JsonNaming(SnakeCaseStrategy.class)
    public record ConfigSummary(
            long generation,
            String source,
            Instant since,
            LastReload lastReload,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> warnings,

            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> notes) {}

    @JsonNaming(SnakeCaseStrategy.class)
    public record LastReload(
            Instant at,
            String outcome,
            List<String> problems,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> waitingEdits,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            Instant copySavedAt) {}

    /** @param user the account of the request; null if the result is not for the web UI */
    public static Overview of(
            ClusterView view,
            ConfigurationState state,
            List<OrphanQueue> orphans,
            Paging paging,
            boolean viewer,
            @Nullable String user) {
        Reload last = state.lastReload();
        ConfigSummary config = new ConfigSummary(
                state.generation(),
                state.source(),
                state.since(),
                new LastReload(
                        last.at(),
                        last.outcome().name().toLowerCase(Locale.ROOT),
                        PluginApi.problems(last),
                        last.waitingEdits(),
                        last.copySavedAt()),
                state.warnings(),
                state.configuration().notes());
        Paging.Page<BridgeSnapshot> page = paging.select(view.bridges(), BridgeSnapshot::name, false);
        return new Overview(
                PluginApi.cluster(view),
                view.uptimeSeconds(),
                BuildInfo.CURRENT,
                config,
                state.configuration().fleet().source() != null,
                page.items(),
                page.meta(List.of()),
                orphans,
                viewer,
                user);
    }
}
