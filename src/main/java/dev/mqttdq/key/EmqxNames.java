package dev.mqttdq.key;

import java.util.Map;
import java.util.Optional;

/**
 * Advice for the functions and variables of key expressions that EMQX supports and this service does not. For these,
 * suggesting the most similar known name would mislead, because it means something else.
 */
final class EmqxNames {

    private static final String NO_EQUIVALENT = "there is no equivalent";

    /** The advice, by a regular expression for the names to which it applies. No name matches two of them. */
    private static final Map<String, String> ADVICE = Map.ofEntries(
            Map.entry("any_to_str(ing)?|str", "omit it, because every value is a string"),
            Map.entry("[lr]trim", "use trim, or regex_extract for one side"),
            Map.entry("find|rm_prefix", "use regex_extract"),
            Map.entry("regex_match", "use coalesce(regex_extract(text, 'regex'), '') as the condition"),
            Map.entry("regex_replace", "use replace or regex_extract"),
            Map.entry("join_to_string|sprintf", "use concat"),
            Map.entry("num_eq", "use str_eq, which compares the spelling"),
            Map.entry("(str|num)_neq", "use iif(str_eq(a, b), 'false', 'true')"),
            Map.entry("not", "use iif(condition, 'false', 'true')"),
            Map.entry("is_empty(_va[lr])?", "use str_eq(coalesce(value, ''), '')"),
            Map.entry("(hash|map)_to_range", "use substr(hash('sha256', text), 0, 1) for 16 buckets"),
            Map.entry("rand_(str|int)", "use message.id for a unique key"),
            Map.entry("(str|num)_[gl]te?|strlen|ascii|pad|reverse|unescape|getenv|jwt_value", NO_EQUIVALENT),
            Map.entry("base64_(en|de)code|(bin|int)2hexstr|hexstr2bin", NO_EQUIVALENT),
            Map.entry("message\\.(flags\\.dup|extra(\\..*)?)", NO_EQUIVALENT),
            Map.entry(
                    "message\\.headers\\.(client_attrs(\\..*)?|peerhost|peername|proto_ver|protocol)",
                    "MQTT does not pass it on, so send it as a user property"));

    private EmqxNames() {}

    /** The error for one of these names; empty for any other. */
    static Optional<String> problem(String name) {
        return ADVICE.entrySet().stream()
                .filter(entry -> name.matches(entry.getKey()))
                .findFirst()
                .map(entry -> "EMQX's '" + name + "' is not supported; " + entry.getValue());
    }
}
