package dev.mqttdq.config.advice;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.NearestName;
import dev.mqttdq.message.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Finds a {@code renamed_from} that an edit adds, and that names no former bridge or queue. That needs the previous
 * configuration too, because the setting may stay in the file long after a valid rename.
 */
public final class RenameMistakes {

    private RenameMistakes() {}

    /**
     * @param isOrphan whether a removed bridge has left a queue of this name. If it is null, because that is unknown, a
     *     name is reported only if the edit also removes a bridge.
     */
    public static List<Notice> between(
            Configuration before, Configuration after, @Nullable Predicate<String> isOrphan) {
        List<Notice> notices =
                find("bridges", before.bridges(), after.bridges(), BridgeSettings::renamedFrom, isOrphan);
        // A declared queue can also take over one that was created at runtime.
        notices.addAll(find(
                "queues.declare",
                before.queues().declared(),
                after.queues().declared(),
                MessageQueueSettings::renamedFrom,
                null));
        return notices;
    }

    private static <S> List<Notice> find(
            String section,
            Map<String, S> before,
            Map<String, S> after,
            Function<S, @Nullable String> renamedFrom,
            @Nullable Predicate<String> isOrphan) {
        List<String> removed = new ArrayList<>(before.keySet());
        removed.removeAll(after.keySet());
        after.values().forEach(item -> removed.remove(renamedFrom.apply(item)));
        List<Notice> notices = new ArrayList<>();
        after.forEach((name, item) -> {
            String former = renamedFrom.apply(item);
            S earlier = before.get(name);
            boolean isNew = earlier == null || !Objects.equals(former, renamedFrom.apply(earlier));
            if (former == null || !isNew || before.containsKey(former)) {
                return;
            }
            if (isOrphan == null ? removed.isEmpty() : isOrphan.test(former)) {
                return;
            }
            String hint = NearestName.of(former, removed)
                    .map(nearest -> "; this edit removes '" + nearest + "', which may be meant")
                    .orElse("; check its spelling");
            notices.add(new Notice(
                    Level.WARN,
                    SettingsTree.item(section, name) + ".renamed_from names '" + Printable.of(former)
                            + "', which was not configured, so it may take over no backlog" + hint));
        });
        return notices;
    }
}
