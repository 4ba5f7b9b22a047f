package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BridgeSettings.RetainRule;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicTemplate;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/** Compares a bridge's {@code remote_topic} with the topics that its filters match. */
public final class TemplateRules {

    private final Configuration configuration;
    private final BridgeSettings bridge;
    private final String path;
    private final ValidationReport findings;
    private final TopicTemplate template;

    private TemplateRules(Configuration configuration, BridgeSettings bridge, String path, ValidationReport findings) {
        this.configuration = configuration;
        this.bridge = bridge;
        this.path = path;
        this.findings = findings;
        template = bridge.remoteTopic();
    }

    /** @param bridge a bridge whose filters are valid */
    static void check(Configuration configuration, BridgeSettings bridge, String path, ValidationReport findings) {
        boolean isUnsetVariable =
                VariableReference.nameIn(bridge.remoteTopic().value()).isPresent();
        // Skip a bridge that unpacks batches, because its filters match the batches and say nothing about the topics
        // inside.
        if (bridge.unbatch() || isUnsetVariable || findings.concern(path + ".remote_topic")) {
            return;
        }
        TemplateRules rules = new TemplateRules(configuration, bridge, path, findings);
        rules.checkLevels();
        rules.warnOfMergedRetainedTopics();
    }

    private void checkLevels() {
        List<TopicFilter> filters = bridge.filterTopic().all();
        List<TopicFilter> bounded = filters.stream()
                .filter(filter -> !levelsOf(bridge, filter).contains("#"))
                .toList();
        int available = bounded.stream()
                .mapToInt(filter -> levelsOf(bridge, filter).size())
                .max()
                .orElse(0);
        String key = path + ".remote_topic";
        String counted = bridge.stripPrefix() == null ? "" : ", counted after strip_prefix";
        if (bounded.size() == filters.size() && template.highestLevel() > available) {
            findings.refuse(
                    key,
                    configuration.shown(key, template.value()),
                    "must not use level " + template.highestLevel() + ": the topics of filter_topic end at level "
                            + available + counted);
            return;
        }
        for (TopicFilter filter : bounded) {
            if (levelsOf(bridge, filter).size() < template.requiredLevel()) {
                findings.warn(
                        "%s uses level %s%s, so every message on %s becomes a dead letter; give that filter a bridge of its own"
                                .formatted(key, template.requiredLevel(), counted, shown(filter)));
            }
        }
    }

    /** Whether several of the bridge's topics can have the same remote topic. */
    public static boolean mergesTopics(BridgeSettings bridge) {
        return bridge.filterTopic().all().stream().anyMatch(filter -> mergesTopics(bridge, filter));
    }

    private static boolean mergesTopics(BridgeSettings bridge, TopicFilter filter) {
        return dropsWildcard(bridge, filter) || sharesRemoteTopics(bridge, filter);
    }

    private void warnOfMergedRetainedTopics() {
        if (!bridge.restoreRetained() || bridge.remoteRetain() == RetainRule.FALSE) {
            return;
        }
        bridge.filterTopic().all().stream()
                .filter(filter -> mergesTopics(bridge, filter))
                .findFirst()
                .ifPresent(filter -> findings.warn(
                        "%s.restore_retained can bring back old values: topics of %s share a remote topic with others, and are restored in any order; keep every level that distinguishes them in remote_topic and strip_prefix, or turn it off"
                                .formatted(path, shown(filter))));
    }

    private static boolean dropsWildcard(BridgeSettings bridge, TopicFilter filter) {
        TopicTemplate template = bridge.remoteTopic();
        List<String> levels = levelsOf(bridge, filter);
        List<String> beforeStripping = List.of(filter.delivered().value().split("/", -1));
        if (Collections.frequency(beforeStripping, "+") > Collections.frequency(levels, "+")) {
            return true;
        }
        // A # also stands for the levels beyond the last one that the template names.
        int depth = levels.contains("#") ? Math.max(levels.size(), template.highestLevel() + 1) : levels.size();
        return IntStream.rangeClosed(1, depth)
                .filter(level -> level > levels.size() || levels.get(level - 1).matches("[+#]"))
                .anyMatch(level -> !template.keepsLevel(level));
    }

    /** Whether another filter has different topics with the same results, as {@code a/+} and {@code b/+} can. */
    private static boolean sharesRemoteTopics(BridgeSettings bridge, TopicFilter filter) {
        String own = filter.delivered().value();
        return bridge.filterTopic().all().stream()
                .map(other -> other.delivered().value())
                .filter(other -> !new FilterLevels(own).overlaps(new FilterLevels(other)))
                .anyMatch(other -> !Collections.disjoint(bridge.remoteTopics(own), bridge.remoteTopics(other)));
    }

    private static List<String> levelsOf(BridgeSettings bridge, TopicFilter filter) {
        return List.of(bridge.stripped(filter.delivered().value()).split("/", -1));
    }

    private String shown(TopicFilter filter) {
        return Printable.of(configuration.shown(path + ".filter_topic", filter.value()));
    }
}
