package dev.mqttdq.api;

import dev.mqttdq.cluster.view.ClusterView;
import dev.mqttdq.cluster.view.NodeView;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.Reload;
import dev.mqttdq.response.ClusterStatus;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Constants and helpers shared by all endpoints of the REST API. */
public final class PluginApi {

    public static final String PLUGIN = "emqx_bridge_mqtt_dq";

    public static final String ROOT = "/api/v5";
    public static final String BASE = ROOT + "/plugin_api/" + PLUGIN;

    /** The suffix of the path at which messages are imported into a bridge or queue. */
    public static final String IMPORT = "/messages/import";

    public static final String JSON = "application/json; charset=utf-8";

    public static final String RETRY_AFTER_SECONDS = "2";

    private PluginApi() {}

    public static <T> ResponseEntity<T> json(T body) {
        return json(HttpStatus.OK, body);
    }

    public static <T> ResponseEntity<T> json(HttpStatus status, T body) {
        ResponseEntity.BodyBuilder response = ResponseEntity.status(status).header(HttpHeaders.CONTENT_TYPE, JSON);
        if (status == HttpStatus.SERVICE_UNAVAILABLE) {
            response.header(HttpHeaders.RETRY_AFTER, RETRY_AFTER_SECONDS);
        }
        return response.body(body);
    }

    /** Encodes a path segment or a query value for a request to a peer. */
    public static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    /** Formats a query parameter with a leading {@code &}. Returns an empty string if the value is null. */
    public static String parameter(String name, @Nullable String value) {
        return value == null ? "" : "&" + name + "=" + encode(value);
    }

    /** Creates a JSON object that keeps its fields in insertion order. */
    public static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }

    /** Reports which nodes responded and which failed. */
    public static ClusterStatus cluster(ClusterView view) {
        return new ClusterStatus(
                view.complete(),
                view.responded().stream().map(NodeView::node).toList(),
                view.failed(),
                view.timeout().toMillis(),
                view.engineProblems());
    }

    /** The problems of a configuration, one line each. */
    public static List<String> problems(Reload reload) {
        return reload.problems().stream().map(Problem::toString).toList();
    }
}
