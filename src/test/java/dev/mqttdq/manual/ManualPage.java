package dev.mqttdq.manual;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A Markdown page of the documentation. */
public record ManualPage(Path file, String text) {

    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(\\w*)\\n(.*?)^```$");
    private static final Pattern LINK = Pattern.compile("]\\((?!\\w+:)([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");

    public static ManualPage read(Path file) {
        try {
            return new ManualPage(file.normalize(), Files.readString(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The top-level pages and those under docs/. */
    public static List<ManualPage> all() throws IOException {
        try (Stream<Path> top = Files.list(Path.of("."));
                Stream<Path> docs = Files.walk(Path.of("docs"))) {
            return Stream.concat(top, docs)
                    .filter(file -> file.toString().endsWith(".md"))
                    .sorted()
                    .map(ManualPage::read)
                    .toList();
        }
    }

    /** The fenced code blocks whose language matches a regular expression. */
    public List<String> blocks(String language) {
        return BLOCK.matcher(text)
                .results()
                .filter(block -> block.group(1).matches(language))
                .map(block -> block.group(2))
                .toList();
    }

    /** The part from a second-level heading to the next one. */
    public ManualPage section(String heading) {
        int start = text.indexOf("\n## " + heading + "\n");
        if (start < 0) {
            throw new IllegalArgumentException(file + " has no section '" + heading + "'");
        }
        int end = text.indexOf("\n## ", start + 1);
        return new ManualPage(file, text.substring(start, end < 0 ? text.length() : end));
    }

    /** Targets of relative links, as paths from the project root with an optional anchor. */
    List<String> links() {
        return inProse(LINK)
                .map(link -> link.startsWith("#")
                        ? file + link
                        : file.resolveSibling(link).normalize().toString())
                .toList();
    }

    /** Heading anchors, as GitHub generates them. */
    List<String> anchors() {
        return inProse(HEADING)
                .map(heading -> heading.toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\p{L}\\p{N} _-]", "")
                        .replace(' ', '-'))
                .toList();
    }

    private Stream<String> inProse(Pattern pattern) {
        return pattern.matcher(BLOCK.matcher(text).replaceAll("")).results().map(match -> match.group(1));
    }

    @Override
    public String toString() {
        return file.toString();
    }
}
