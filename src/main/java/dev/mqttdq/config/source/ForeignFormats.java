package dev.mqttdq.config.source;

import dev.mqttdq.config.binding.SettingsTree;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Recognizes the bridge settings of other products, which would otherwise give a long list of unknown keys. */
final class ForeignFormats {

    /** No group of a bridge's settings has any of these, so a bridge named {@code mqtt} is not mistaken for them. */
    private static final Set<String> FOREIGN_KEYS =
            Set.of("server", "connector", "egress", "ingress", "forwards", "subscription");

    private ForeignFormats() {}

    static void refuse(Map<String, Object> tree) {
        for (String section : new String[] {"bridges", "connectors", "actions", "sources"}) {
            boolean isForeign = SettingsTree.map(
                            SettingsTree.map(tree.get(section)).get("mqtt"))
                    .values()
                    .stream()
                    .flatMap(item -> item instanceof Map<?, ?> fields ? fields.keySet().stream() : Stream.empty())
                    .anyMatch(key -> FOREIGN_KEYS.contains(String.valueOf(key)));
            if (isForeign) {
                throw new ConfigSyntaxException(
                        section + ".mqtt.<name> is the format of EMQX 5 or NanoMQ; convert it to remotes and"
                                + " bridges as in docs/migration/from-emqx.md#built-in-bridges-of-emqx-5-and-nanomq");
            }
        }
    }
}
