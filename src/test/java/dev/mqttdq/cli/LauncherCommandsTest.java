package dev.mqttdq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Commands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class LauncherCommandsTest {

    private static final List<String> WITHOUT_SERVICE =
            List.of("check", "route", "import", "hash", "migrate", "version", "help");

    @Test
    void theLauncherListsEveryCommandThatOnlyCallsTheService() throws IOException {
        String help = Commands.run(Map.of(), "--help");
        List<String> commands = Pattern.compile("(?m)^  ([a-z]+)[ ,]")
                .matcher(help.substring(help.indexOf("Commands:")))
                .results()
                .map(command -> command.group(1))
                .filter(command -> !WITHOUT_SERVICE.contains(command))
                .toList();

        assertThat(Files.readString(Path.of("packaging/mqtt-dq")))
                .contains("  " + String.join(" | ", commands) + ")\n");
    }
}
