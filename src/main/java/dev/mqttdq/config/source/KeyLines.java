package dev.mqttdq.config.source;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigValue;
import java.io.StringReader;
import java.util.List;
import java.util.function.ToIntFunction;
import org.springframework.util.function.SingletonSupplier;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;

/** Finds the line on which a valid file sets a path of keys; 0 if that is unknown. */
final class KeyLines {

    private KeyLines() {}

    static int inHocon(Config resolved, List<String> path) {
        ConfigValue value = resolved.root();
        for (String key : path) {
            value = value instanceof ConfigObject object ? object.get(key) : null;
        }
        return value == null ? 0 : Math.max(0, value.origin().lineNumber());
    }

    /** Returns a function that finds the line of a path in a YAML text. It parses the text at its first call. */
    static ToIntFunction<List<String>> inYaml(String text) {
        SingletonSupplier<Node> root = SingletonSupplier.of(() -> new Yaml().compose(new StringReader(text)));
        return path -> inYaml(root.obtain(), path);
    }

    private static int inYaml(Node node, List<String> path) {
        if (node instanceof MappingNode mapping) {
            for (NodeTuple entry : mapping.getValue()) {
                if (entry.getKeyNode() instanceof ScalarNode key
                        && key.getValue().equals(path.get(0))) {
                    return path.size() == 1
                            ? key.getStartMark().getLine() + 1
                            : inYaml(entry.getValueNode(), path.subList(1, path.size()));
                }
            }
        }
        return 0;
    }
}
