package dev.mqttdq.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Extracts Javadoc from the sources for generated documents. Each result is one line, and empty if there is no comment.
 */
public final class Javadoc {

    private static final Path SOURCES = Path.of("src/main/java");

    private Javadoc() {}

    /** The {@code @param} text of a record component. */
    public static String ofComponent(Class<?> record, String component) {
        String text = before("record " + record.getSimpleName() + "(", record);
        Matcher matcher =
                Pattern.compile("@param " + component + " (.*?)(?= @param |$)").matcher(text);
        return matcher.find() ? matcher.group(1).strip() : "";
    }

    /** The Javadoc of a method without parameters. */
    public static String ofMethod(Class<?> type, String method) {
        return before(" " + method + "() {", type);
    }

    private static String before(String declaration, Class<?> type) {
        String file = type.getName().replaceFirst("\\$.*", "").replace('.', '/') + ".java";
        try {
            String source = Files.readString(SOURCES.resolve(file));
            String before = source.substring(0, Math.max(0, source.indexOf(declaration)));
            int comment = before.lastIndexOf("/**");
            return comment < 0
                    ? ""
                    : before.substring(comment + 3, before.lastIndexOf("*/"))
                            .replaceAll("\\s*\n\\s*\\*\\s*", " ")
                            .strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
