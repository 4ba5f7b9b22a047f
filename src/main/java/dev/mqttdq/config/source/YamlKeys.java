package dev.mqttdq.config.source;

import dev.mqttdq.config.Problem;
import dev.mqttdq.message.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * Builds a YAML tree, and finds the keys and passwords that YAML does not read as written. YAML 1.1 reads the key
 * {@code 0017} as 15, and {@code no} as false. This class keeps user names as they are written. Other names are
 * converted with a warning, because stored messages may already be under the converted name. An instance parses one
 * text.
 */
final class YamlKeys extends SafeConstructor {

    private static final Pattern COMMENT_AS_VALUE = Pattern.compile(" *: +#\\S");

    private final List<String> warnings = new ArrayList<>();

    private final List<Problem> mistakes = new ArrayList<>();
    private final String text;

    YamlKeys(LoaderOptions options, String text) {
        super(options);
        this.text = text;
    }

    List<Problem> mistakes() {
        return mistakes;
    }

    /** Finds a password that YAML has taken for an anchor or a comment, or has split at a comma. */
    private void checkPassword(MappingNode mapping, int index, ScalarNode key) {
        Node value = mapping.getValue().get(index).getValueNode();
        String place =
                Printable.of(key.getValue()) + " on line " + (key.getStartMark().getLine() + 1);
        boolean isAnchor = value.getAnchor() != null && !text.contains("*" + value.getAnchor());
        if (isAnchor || (value.getTag().equals(Tag.NULL) && isFollowedByComment(key))) {
            mistakes.add(new Problem(
                    place, null, "starts with '&' or '#', so YAML does not read it as a value; put it in quotes"));
        }
        boolean isSplit = index + 1 < mapping.getValue().size()
                && mapping.getValue().get(index + 1).getKeyNode().getStartMark().getLine()
                        == key.getStartMark().getLine()
                && mapping.getValue().get(index + 1).getValueNode().getTag().equals(Tag.NULL);
        if (isSplit) {
            // Fail at once. Otherwise the rest of the password would be shown in an error about an unknown key.
            throw new ConfigSyntaxException(place + " ends at a comma; put it in quotes");
        }
    }

    private boolean isFollowedByComment(ScalarNode key) {
        int end = text.offsetByCodePoints(0, key.getEndMark().getIndex());
        return COMMENT_AS_VALUE.matcher(text).region(end, text.length()).lookingAt();
    }

    List<String> warnings() {
        return warnings;
    }

    @Override
    protected void constructMapping2ndStep(MappingNode node, Map<Object, Object> mapping) {
        for (int index = 0; index < node.getValue().size(); index++) {
            NodeTuple entry = node.getValue().get(index);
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
            if (ConfigFileFormats.isPasswordKey(key.getValue())) {
                checkPassword(node, index, key);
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
