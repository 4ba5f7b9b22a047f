package dev.mqttdq.cluster.view;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.bridge.status.BacklogForecast;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeSnapshot.Losing;
import dev.mqttdq.bridge.status.BufferSnapshot;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.status.Pause;
import java.time.Instant;
import java.util.Locale;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.exc.InvalidNullException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Encodes the {@link NodeView} that an instance sends to its peers as JSON, with every field, in snake case.
 *
 * <pre>{@code
 * {"protocol": 2, "view": {"node": "mqtt-dq-0", "instance": "…", "uptime_seconds": 17, "bridges": […]}}
 * }</pre>
 *
 * The format is compatible across releases, for rolling upgrades: unknown fields are ignored, and missing ones are 0,
 * false, empty or null. Fields may be added, but a change of name or meaning requires a new protocol version, and views
 * of different versions are not aggregated. Thread-safe.
 */
public final class NodeCodec {

    /** The path of this endpoint on the REST API port. */
    public static final String PATH = "/api/v5/plugin_api/emqx_bridge_mqtt_dq/node";

    private static final int PROTOCOL = 2;

    private static final JsonMapper JSON = JsonMapper.builder()
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .addMixIn(BridgeSnapshot.class, Whole.class)
            .addMixIn(BacklogForecast.class, Whole.class)
            .addMixIn(BufferSnapshot.class, Whole.class)
            .addMixIn(ConnectorSnapshot.class, Whole.class)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .enable(EnumFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE)
            .changeDefaultNullHandling(nulls -> JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY))
            .withConfigOverride(
                    Losing.class, losing -> losing.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.SET)))
            .withConfigOverride(
                    BatchStats.class, batches -> batches.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.SET)))
            .withConfigOverride(Pause.class, pause -> pause.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.SET)))
            .withConfigOverride(Instant.class, time -> time.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.SET)))
            .withConfigOverride(String.class, text -> text.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.SET)))
            .build();

    private NodeCodec() {}

    /** Encodes a view as UTF-8 JSON. */
    public static byte[] write(NodeView view) {
        return JSON.writeValueAsBytes(new Letter(PROTOCOL, view));
    }

    /**
     * Decodes a view.
     *
     * @throws PeerException if the text is not a view, or has another protocol version
     */
    static NodeView read(byte[] text) {
        try {
            JsonNode letter = JSON.readTree(text);
            JsonNode protocol = letter.path("protocol");
            if (!protocol.isIntegralNumber()) {
                throw new PeerException("returned JSON that is not a node status: is it another service?");
            }
            if (protocol.asLong() != PROTOCOL) {
                throw new PeerException(String.format(
                                Locale.ROOT,
                                "speaks version %s of the protocol between instances, this one version %d: ",
                                protocol.asString(),
                                PROTOCOL)
                        + "run the same release everywhere");
            }
            return JSON.treeToValue(letter, Letter.class).view();
        } catch (InvalidNullException e) {
            throw new PeerException("answered a view with something missing");
        } catch (JacksonException e) {
            throw new PeerException("returned an unreadable response: " + PeerException.deepest(e));
        }
    }

    private record Letter(
            int protocol, @JsonSetter(nulls = Nulls.FAIL) NodeView view) {}

    /** A mix-in that gives peers the fields that a snapshot hides from other clients. */
    @JsonIgnoreProperties
    private interface Whole {}
}
