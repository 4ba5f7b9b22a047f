package dev.mqttdq.config.reload;

import com.fasterxml.jackson.annotation.JsonValue;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.NameChange;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.CanarySettings;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.source.SpringSettings;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The active configuration. {@link ConfigurationService} fills it at the start and on each {@link ReloadEvent}, with
 * what {@link ConfigurationLoader} has read. Spring's binder is not used, because it would treat the bridges {@code
 * a-b} and {@code a_b} as one.
 *
 * <p>A reload replaces all settings at once. To read several sections of the same generation, use {@link #current}.
 * Thread-safe; only the thread of {@link ConfigurationService} writes.
 */
@ConfigurationProperties(SpringSettings.PREFIX)
public final class MqttDqProperties implements ActiveConfiguration {

    private final List<ConfigurationListener> listeners = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> complete = new CompletableFuture<>();

    private volatile ConfigurationState state;
    private volatile @Nullable NameChange nameChange;
    private volatile boolean nodeNameNew;
    private @Nullable View view;

    /** @param values the tree's leaves, by property name */
    private record View(Configuration configuration, Map<String, Object> tree, Map<String, Object> values) {}

    MqttDqProperties(ConfigurationState state) {
        this.state = state;
    }

    @Override
    public Configuration current() {
        return state.configuration();
    }

    public ConfigurationState state() {
        return state;
    }

    void update(ConfigurationState next) {
        state = next;
    }

    public Path getDataDir() {
        return current().dataDir();
    }

    public String getNodeName() {
        return current().nodeName();
    }

    public ClusterSettings getCluster() {
        return current().cluster();
    }

    public EngineSettings getEngine() {
        return current().engine();
    }

    public Map<String, BridgeSettings> getBridges() {
        return current().bridges();
    }

    public MessageQueuesSettings getQueues() {
        return current().queues();
    }

    public CanarySettings getCanary() {
        return current().canary();
    }

    @Override
    public @Nullable NameChange nameChange() {
        return nameChange;
    }

    @Override
    public boolean isNodeNameNew() {
        return nodeNameNew;
    }

    void setNodeNameNew(boolean isNew) {
        nodeNameNew = isNew;
    }

    void updateNameChange(@Nullable NameChange next) {
        nameChange = next;
    }

    @Override
    public boolean isComplete() {
        return complete.isDone();
    }

    @Override
    public void whenComplete(Runnable task) {
        CompletableFuture<?> unused = complete.thenRun(task);
    }

    void markComplete(boolean allSourcesRead) {
        if (allSourcesRead) {
            complete.complete(null);
        }
    }

    @Override
    public void addListener(ConfigurationListener listener) {
        listeners.add(listener);
    }

    public List<ConfigurationListener> listeners() {
        return listeners;
    }

    /**
     * The form for {@code /actuator/configprops}: the keys of the file, with secrets masked and variables unresolved.
     */
    @JsonValue
    public Map<String, Object> masked() {
        return view().tree();
    }

    /** Whether {@link #masked} has this value under that property name, which makes it safe to display. */
    public boolean shows(String property, @Nullable Object value) {
        Object shown = view().values().get(property);
        return shown != null && shown.toString().equals(String.valueOf(value));
    }

    @SuppressWarnings("ReferenceEquality") // Each reload that changes anything installs a new instance.
    private synchronized View view() {
        Configuration current = current();
        if (view == null || view.configuration() != current) {
            Map<String, Object> tree = EffectiveConfiguration.all(current, current.variables());
            Map<String, Object> values = new HashMap<>();
            flatten(SpringSettings.PREFIX, tree, values);
            view = new View(current, tree, values);
        }
        return Objects.requireNonNull(view);
    }

    private static void flatten(String property, Object value, Map<String, Object> values) {
        if (value instanceof Map<?, ?> map) {
            map.forEach((key, item) -> flatten(property + "." + key, item, values));
        } else if (value instanceof List<?> list) {
            for (int i = 0; i < list.size(); i++) {
                flatten(property + "[" + i + "]", list.get(i), values);
            }
        } else {
            values.put(property, value);
        }
    }
}
