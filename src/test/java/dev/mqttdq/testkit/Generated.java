package dev.mqttdq.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Files that repeat a fact of the code. {@code -Ddocuments.write=true} updates them before they are compared. */
public final class Generated {

    private Generated() {}

    public static void expect(Path file, String content) throws IOException {
        if (Boolean.getBoolean("documents.write")) {
            Files.writeString(file, content);
        }
        assertThat(file)
                .content()
                .as("%s (-Ddocuments.write=true updates it)", file)
                .isEqualTo(content);
    }

    /** Expects the text at every match of the pattern, which must have one. */
    public static void expect(Path file, String pattern, String text) throws IOException {
        Matcher places = Pattern.compile(pattern).matcher(Files.readString(file));
        assertThat(places.find()).as("%s has a match of %s", file, pattern).isTrue();
        expect(file, places.replaceAll(Matcher.quoteReplacement(text)));
    }
}
