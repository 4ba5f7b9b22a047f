package dev.mqttdq.config.source;

import dev.mqttdq.config.ConfigFormat;
import dev.mqttdq.config.binding.SettingsTree;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Recognizes the bridge settings of other products, which would otherwise give a long list of unknown keys. */
public final class ForeignFormats {

    /**
     * Keys that other products have in {@code bridges.mqtt.<name>}. None of our nested bridge settings has these names,
     * so a bridge of ours that is named {@code mqtt} is not mistaken for their format.
     */
    private static final Set<String> FOREIGN_KEYS =
            Set.of("server", "connector", "egress", "ingress", "forwards", "subscription");

    /**
     * Matches a bridge setting of EMQX 3 or 4 in the raw text, because those files are usually not valid HOCON. EMQX 3
     * omits the level {@code mqtt}.
     */
    private static final Pattern BEFORE_EMQX_5 =
            Pattern.compile("(?m)^[ \\t]*bridge\\.(mqtt\\.)?[\\w-]+\\.(address|forwards)[ \\t]*=");

    private static final String ADVICE =
            "; convert it to remotes and bridges as in docs/migration/from-emqx.md#built-in-bridges-of-emqx-5-and-nanomq";

    private ForeignFormats() {}

    /** Names the product and the remedy, if the text has such settings. */
    public static Optional<String> hint(String text) {
        try {
            return inLines(text).or(() -> inTree(ConfigFileFormats.checked(ConfigFormat.HOCON, text, "")));
        } catch (ConfigSyntaxException notHocon) {
            return Optional.empty();
        }
    }

    static Optional<String> inLines(String text) {
        return BEFORE_EMQX_5.matcher(text).find()
                ? Optional.of("bridge.mqtt.<name> is the format of EMQX 4 or earlier" + ADVICE)
                : Optional.empty();
    }

    static Optional<String> inTree(Map<String, Object> tree) {
        for (String section : new String[] {"bridges", "connectors", "actions", "sources"}) {
            boolean isForeign = SettingsTree.map(
                            SettingsTree.map(tree.get(section)).get("mqtt"))
                    .values()
                    .stream()
                    .flatMap(item -> item instanceof Map<?, ?> fields ? fields.keySet().stream() : Stream.empty())
                    .anyMatch(key -> FOREIGN_KEYS.contains(String.valueOf(key)));
            if (isForeign) {
                return Optional.of(section + ".mqtt.<name> is the format of EMQX 5 or NanoMQ" + ADVICE);
            }
        }
        return Optional.empty();
    }
}
