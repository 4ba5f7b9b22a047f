package dev.mqttdq.api.rest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.cluster.owners.BridgeOwners;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.Instances.Response;
import jakarta.servlet.http.HttpServletRequest;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import tools.jackson.databind.JsonNode;

/** Forwards requests about a bridge to its owner, the instance that runs it. */
@Component
public class BridgeRouting extends OwnerRouting {
    private final BridgeOwners owners;

    BridgeRouting(BridgeOwners owners) {
        super("bridge");
        this.owners = owners;
    }

    @Override
    public void addInterceptors(InterceptorRegistry registry) {
        registry.addInterceptor(this)
                .addPathPatterns(PluginApi.BASE + "/bridges/*/**", PluginApi.BASE + "/orphans/*")
                // An export does not fit into one forwarded response, so it reads from the owner page by page.
                .excludePathPatterns(
                        PluginApi.BASE + "/bridges/*/settings",
                        PluginApi.BASE + "/bridges/*/messages/export",
                        PluginApi.BASE + "/bridges/*/replay/export");
    }

    @Override
    @Nullable
    String subject(HttpServletRequest request) {
        String bridge = pathVariable(request, "bridge");
        return bridge == null ? pathVariable(request, "name") : bridge;
    }

    @Override
    public boolean isHere(String bridge, HttpServletRequest request) {
        boolean here = owners.isHere(bridge);
        if (!here && Forwarding.isForwarded(request)) {
            throw moving();
        }
        return here;
    }

    @Override
    CompletableFuture<Response> send(String bridge, Request request) {
        return owners.send(bridge, request);
    }

    /**
     * Sends a GET to the bridge's owner, and returns the JSON of the response.
     *
     * @param path the path, relative to {@link PluginApi#BASE}
     */
    public JsonNode read(String bridge, String path, HttpServletRequest request) {
        return get(bridge, PluginApi.BASE + path, request);
    }
}
