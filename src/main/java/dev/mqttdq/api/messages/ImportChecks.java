package dev.mqttdq.api.messages;

import dev.mqttdq.api.messages.MessageImport.Line;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.Printable;
import dev.mqttdq.response.messages.Imported.Warning;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the messages of an export that the user probably does not want in this bridge or queue. Immutable. */
final class ImportChecks {

    /**
     * The checks, by the kind of their warning. Each returns the end of a sentence about a message, or null if the
     * message passes.
     */
    private final Map<String, Function<Line, @Nullable String>> checks = new LinkedHashMap<>();

    /** Creates only the checks that apply to every bridge and queue. */
    ImportChecks() {
        checks.put("delivered", line -> line.delivered() ? "were already delivered, and would be duplicated" : null);
    }

    static ImportChecks ofBridge(BridgeSettings bridge, Configuration configuration) {
        ImportChecks all = new ImportChecks();
        all.checks.put(
                "other_origin",
                line -> line.origin().queue() == null
                        ? null
                        : "come from " + originOf(line) + ", but this bridge would publish them at "
                                + bridge.remote().name());
        all.checks.put("other_topics", line -> otherTopic(line, bridge));
        all.checks.put("excluded", line -> exclusion(line.message().topic(), bridge, configuration));
        // A bridge that unpacks batches is exempt: its filter matches the batch's topic, not the topics inside.
        all.checks.put(
                "unmatched",
                line -> bridge.unbatch()
                                || bridge.filterTopic().matches(line.message().topic())
                        ? null
                        : "do not match filter_topic, but would be published"
                                + suchAs(line.message().topic()));
        return all;
    }

    static ImportChecks ofQueue(MessageQueueSettings queue, List<String> formerNames) {
        ImportChecks all = new ImportChecks();
        all.checks.put("other_origin", line -> {
            String from = line.origin().queue();
            boolean isOtherQueue = from != null && !from.equals(queue.name()) && !formerNames.contains(from);
            return isOtherQueue || line.origin().bridge() != null
                    ? "come from " + originOf(line) + ", but would go to the consumers of queue " + queue.name()
                    : null;
        });
        all.checks.put(
                "unmatched",
                line -> !queue.hasSource()
                                || queue.topicFilter().matches(line.message().topic())
                        ? null
                        : "do not match topic_filter, but would be queued"
                                + suchAs(line.message().topic()));
        return all;
    }

    /** Returns one warning for each check that any of these lines fails. It has the text for the first such line. */
    List<Warning> warnings(List<Line> lines) {
        List<Warning> warnings = new ArrayList<>();
        checks.forEach((kind, check) -> {
            List<String> texts = lines.stream()
                    .flatMap(line -> Stream.ofNullable(check.apply(line)))
                    .toList();
            if (!texts.isEmpty()) {
                warnings.add(new Warning(kind, texts.size(), texts.get(0)));
            }
        });
        return warnings;
    }

    private static @Nullable String otherTopic(Line line, BridgeSettings bridge) {
        String there = line.origin().remoteTopic();
        String here = ExportOrigin.remoteTopic(bridge, line.message().topic());
        if (there == null || there.equals(here)) {
            return null;
        }
        return "would be published under other topics than %s: %s instead of %s. Check remote_topic and strip_prefix"
                .formatted(originOf(line), here == null ? "no valid topic" : Printable.of(here), Printable.of(there));
    }

    private static @Nullable String exclusion(String topic, BridgeSettings bridge, Configuration configuration) {
        if (!bridge.excluded().matches(topic)) {
            return null;
        }
        boolean withdrawn = configuration.withdraws(topic, bridge);
        return "match exclude_topic, " + (withdrawn ? "so they would not" : "but would") + " be published"
                + suchAs(topic);
    }

    private static String originOf(Line line) {
        return Objects.requireNonNullElse(line.origin().describe(), "their origin");
    }

    private static String suchAs(String topic) {
        return ", such as " + Printable.of(topic);
    }
}
