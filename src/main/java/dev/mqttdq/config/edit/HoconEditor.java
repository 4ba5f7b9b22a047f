package dev.mqttdq.config.edit;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValueFactory;
import com.typesafe.config.parser.ConfigDocument;
import com.typesafe.config.parser.ConfigDocumentFactory;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.source.ConfigSyntaxException;
import dev.mqttdq.config.source.HoconFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Changes values in a HOCON text, keeping its comments, order and layout. */
public final class HoconEditor {

    /** The most edits that are made in place. More would be slow, because each edit copies the document. */
    private static final int MAX_EDITS = 2_000;

    private HoconEditor() {}

    /**
     * Returns the text edited towards the wanted tree, or empty if it cannot be edited. Substitutions can carry an edit
     * to other values, so the caller must verify the result.
     */
    public static Optional<String> edit(String written, Map<String, Object> wanted) {
        String text = HoconFormat.withLineFeeds(written);
        try {
            List<UnaryOperator<ConfigDocument>> edits = new ArrayList<>();
            compare("", HoconFormat.parse(text), wanted, edits);
            if (edits.size() > MAX_EDITS) {
                return Optional.empty();
            }
            ConfigDocument document = ConfigDocumentFactory.parseString(text.endsWith("\n") ? text : text + "\n");
            for (UnaryOperator<ConfigDocument> edit : edits) {
                document = edit.apply(document);
            }
            return Optional.of(document.render());
        } catch (ConfigException | ConfigSyntaxException e) {
            return Optional.empty();
        }
    }

    private static void compare(
            String parent,
            Map<String, Object> present,
            Map<String, Object> wanted,
            List<UnaryOperator<ConfigDocument>> edits) {
        present.keySet().stream()
                .filter(key -> !wanted.containsKey(key))
                .forEach(key -> edits.add(document -> document.withoutPath(parent + ConfigUtil.joinPath(key))));
        wanted.forEach((key, value) -> {
            String path = parent + ConfigUtil.joinPath(key);
            if (value instanceof Map<?, ?> && present.get(key) instanceof Map<?, ?> nested) {
                compare(path + ".", SettingsTree.map(nested), SettingsTree.map(value), edits);
            } else if (!value.equals(present.get(key))) {
                edits.add(document -> set(document, path, value));
            }
        });
    }

    private static ConfigDocument set(ConfigDocument document, String path, Object value) {
        ConfigDocument edited = document.withValueText(path, render(value));
        // The library puts blank lines between the lines of a block that it adds to an unindented object. It does not
        // when the block replaces a value, so add a null first.
        if (value instanceof Map<?, ?> && blankLines(edited) > blankLines(document)) {
            return document.withValueText(path, "null").withValueText(path, render(value));
        }
        return edited;
    }

    private static long blankLines(ConfigDocument document) {
        return document.render().lines().filter(String::isBlank).count();
    }

    private static String render(Object value) {
        return value instanceof Map<?, ?>
                ? "{\n"
                        + HoconFormat.render(SettingsTree.map(value), false)
                                .replaceFirst("^\\{}", "")
                                .indent(2) + "}"
                : ConfigValueFactory.fromAnyRef(value).render(ConfigRenderOptions.concise());
    }
}
