package dev.mqttdq.config.binding;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an empty or removed environment variable from granting access to the listener. Each loading of a configuration
 * uses a new instance.
 */
final class AccessGrants {

    private final ValidationReport findings;
    private final Map<String, String> variables;

    /** The keys of the allow rules that have been read. */
    private final Set<String> allowRuleKeys = new HashSet<>();

    /** @param variables the variable references that have been read, by key */
    AccessGrants(ValidationReport findings, Map<String, String> variables) {
        this.findings = findings;
        this.variables = variables;
    }

    private static boolean isOfRule(Setting setting) {
        return setting.component().getDeclaringRecord() == Rule.class;
    }

    /**
     * Remembers the key if it belongs to an allow rule. Call it before each setting is read.
     *
     * @param values the section's earlier settings, by key
     */
    void beforeReading(Setting setting, String key, Map<String, Object> values) {
        if (isOfRule(setting) && Boolean.TRUE.equals(values.get("allow"))) {
            allowRuleKeys.add(key);
        }
    }

    /** Whether the key belongs to a user or to an allow rule. */
    boolean grantsAccess(String key) {
        return key.startsWith(Listener.KEY + ".users") || allowRuleKeys.contains(key);
    }

    /**
     * Returns the value to use for a setting of an ACL rule. An empty user name or client ID matches every client, so
     * an allow rule whose variable has no value gets one that matches nobody instead.
     */
    @Nullable
    Object narrowed(Setting setting, String key, @Nullable Object value) {
        if (!isOfRule(setting) || !variables.containsKey(key)) {
            return value;
        }
        boolean allows = allowRuleKeys.contains(key);
        if (value == null) {
            findings.warn(key + " names an empty environment variable, so the rule "
                    + (allows ? "matches nobody" : "denies its topics regardless of that name") + "; set the variable");
        }
        boolean isMissing = value == null || value.equals(variables.get(key));
        return allows && isMissing ? Rule.NOBODY : value;
    }
}
