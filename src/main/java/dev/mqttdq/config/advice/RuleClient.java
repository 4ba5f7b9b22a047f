package dev.mqttdq.config.advice;

import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.value.ClientPlaceholders;
import org.jspecify.annotations.Nullable;

/**
 * The most general client that meets a series of conditions, found by unification. Its user name and client ID start
 * as variables, and each condition can bind one of them. In doubt, a condition counts as met. Not thread-safe.
 */
final class RuleClient {

    /**
     * The two variables. They are Unicode noncharacters, so that each has the length 1 and differs from all real text.
     */
    private static final String USERNAME = "\uFDD0";

    private static final String CLIENT_ID = "\uFDD1";

    private String username = USERNAME;
    private String clientId = CLIENT_ID;

    /** Narrows this client to one that the rule selects; false if there is none. */
    boolean narrowTo(Rule rule) {
        return (rule.username() == null || unify(rule.username(), ClientPlaceholders.USERNAME))
                && (rule.clientId() == null || unify(rule.clientId(), ClientPlaceholders.CLIENT_ID));
    }

    /** Whether the rule selects every client that this one stands for. */
    boolean isAlwaysSelectedBy(Rule rule) {
        return isAlways(rule.username(), username) && isAlways(rule.clientId(), clientId);
    }

    private boolean isAlways(@Nullable String selector, String value) {
        return selector == null || fill(selector).equals(value);
    }

    /** The text with this client's values in place of its placeholders. */
    String fill(String text) {
        return text.replace(ClientPlaceholders.USERNAME, username).replace(ClientPlaceholders.CLIENT_ID, clientId);
    }

    /** Narrows this client to one for which both texts are equal; false if there is none. */
    boolean unify(String oneText, String otherText) {
        String one = fill(oneText);
        String other = fill(otherText);
        int shorter = Math.min(one.length(), other.length());
        int prefix = 0;
        while (prefix < shorter && one.charAt(prefix) == other.charAt(prefix)) {
            prefix++;
        }
        int suffix = 0;
        while (prefix + suffix < shorter
                && one.charAt(one.length() - 1 - suffix) == other.charAt(other.length() - 1 - suffix)) {
            suffix++;
        }
        return unifyRest(
                one.substring(prefix, one.length() - suffix), other.substring(prefix, other.length() - suffix));
    }

    /**
     * Unifies what remains of two texts after their common prefix and suffix are removed. A variable cannot stand for
     * an empty text.
     */
    private boolean unifyRest(String one, String other) {
        if (one.isEmpty() || other.isEmpty()) {
            return one.equals(other);
        }
        if (isVariable(one)) {
            return bind(one, other);
        }
        if (isVariable(other)) {
            return bind(other, one);
        }
        return (isVariable(one.substring(0, 1)) || isVariable(other.substring(0, 1)))
                && (isVariable(one.substring(one.length() - 1)) || isVariable(other.substring(other.length() - 1)));
    }

    private boolean bind(String variable, String value) {
        if (value.contains(variable)) {
            return false;
        }
        username = username.replace(variable, value);
        clientId = clientId.replace(variable, value);
        return true;
    }

    private static boolean isVariable(String text) {
        return text.equals(USERNAME) || text.equals(CLIENT_ID);
    }
}
