package dev.mqttdq.config.source;

import dev.mqttdq.message.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * YAML 1.1 reads the key {@code 0017} as 15, and {@code no} as false. User names stay as they are written. Other names
 * only get a warning, because stored messages may already be under the converted name. For a single use.
 */
final class YamlKeys extends SafeConstructor {

    private final List<String> warnings = new ArrayList<>();

    YamlKeys(LoaderOptions options) {
        super(options);
    }

    List<String> warnings() {
        return warnings;
    }

    @Override
    protected void constructMapping2ndStep(MappingNode node, Map<Object, Object> mapping) {
        for (NodeTuple entry : node.getValue()) {
            if (!(entry.getKeyNode() instanceof ScalarNode key) || key.getTag().equals(Tag.MERGE)) {
                continue;
            }
            if (key.getValue().matches("(.*\\.)?users") && entry.getValueNode() instanceof MappingNode users) {
                users.getValue().stream()
                        .map(NodeTuple::getKeyNode)
                        .filter(name ->
                                name instanceof ScalarNode && !name.getTag().equals(Tag.MERGE))
                        .forEach(name -> name.setTag(Tag.STR));
            }
            String read = String.valueOf(constructObject(key));
            if (!read.equals(key.getValue())) {
                warnings.add(String.format(
                        Locale.ROOT,
                        "YAML reads the name on line %d as '%s'; put it in quotes, with renamed_from if it has stored messages",
                        key.getStartMark().getLine() + 1,
                        Printable.of(read)));
            }
        }
        super.constructMapping2ndStep(node, mapping);
    }
}
