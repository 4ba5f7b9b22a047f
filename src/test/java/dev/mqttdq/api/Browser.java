package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Programs;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import tools.jackson.databind.json.JsonMapper;

/** Chromium, led by a script of {@code src/test/ui}. */
public final class Browser {

    private static final Path SCRIPTS = Path.of("src/test/ui").toAbsolutePath();
    private static final Path PICTURES = Path.of("target/page").toAbsolutePath();

    /** What a line begins with in which a script asks for something. */
    private static final String STAGE = "stage ";

    private Browser() {}

    /** Needs Chromium, Node.js and {@code npm ci} in {@code src/test/ui}; skips the tests where one is missing. */
    public static void assumeThere() {
        chromium();
        Programs.require("node");
        Programs.assumeInstalled(Files.isDirectory(SCRIPTS.resolve("node_modules/playwright-core")), "playwright-core");
    }

    /** Defaults to the headless shell: the full browser can hang in a screenshot (Playwright issue 34515). */
    private static Path chromium() {
        return Programs.require(System.getenv().getOrDefault("CHROMIUM", "chromium-headless-shell"));
    }

    /**
     * Fails with what the script says; pictures go to {@code target/page}.
     *
     * @param stage sets up what the script asks for by name, and tells it something about that
     */
    static void run(String script, int port, UnaryOperator<String> stage) throws IOException, InterruptedException {
        run(script, port, ApiTest.USER, ApiTest.PASSWORD, stage);
    }

    /** The same with other credentials. */
    public static void run(String script, int port, String user, String password, UnaryOperator<String> stage)
            throws IOException, InterruptedException {
        ProcessBuilder node = new ProcessBuilder(
                        "node", script, "http://localhost:" + port, user, password, PICTURES.toString())
                .directory(SCRIPTS.toFile())
                .redirectErrorStream(true);
        node.environment().put("CHROMIUM", chromium().toString());
        Process browser = node.start();
        List<String> said = new ArrayList<>();
        try (BufferedReader lines = browser.inputReader(StandardCharsets.UTF_8);
                Writer answers = browser.outputWriter(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                said.add(line);
                if (line.startsWith(STAGE)) {
                    answers.write(JsonMapper.shared().writeValueAsString(stage.apply(line.substring(STAGE.length()))));
                    answers.write('\n');
                    answers.flush();
                }
            }
        } finally {
            browser.destroy();
        }

        assertThat(browser.waitFor()).as(String.join("\n", said)).isZero();
    }
}
