package dev.mqttdq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Generated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;

/** A new command needs its class and its line in {@link CommandLine}. The launcher's list follows from those. */
class LauncherCommandsTest {

    private final CommandSpec root = new CommandLine(System.in, System.out, System.err, name -> null)
            .parser()
            .getCommandSpec();

    private static Stream<CommandSpec> subcommands(CommandSpec parent) {
        return parent.subcommands().values().stream().map(picocli.CommandLine::getCommandSpec);
    }

    private static Stream<CommandSpec> withDescendants(CommandSpec command) {
        return Stream.concat(Stream.of(command), subcommands(command).flatMap(LauncherCommandsTest::withDescendants));
    }

    @Test
    void theLauncherListsEveryCommandThatOnlyCallsTheService() throws IOException {
        List<String> commands = subcommands(root)
                .filter(command -> withDescendants(command).anyMatch(one -> one.findOption("--cacert") != null))
                .map(CommandSpec::name)
                .toList();

        Generated.expect(
                Path.of("packaging/mqtt-dq"), "(?<=classes=\ncase .{1,20} in\n  )[^)]*", String.join(" | ", commands));
    }

    @Test
    void everyCommandClassIsRegistered() throws IOException {
        List<String> registered = withDescendants(root)
                .map(command -> command.userObject().getClass().getNestHost().getSimpleName() + ".java")
                .toList();

        try (Stream<Path> files = Files.walk(Path.of("src/main/java/dev/mqttdq/cli"))) {
            assertThat(files.filter(file -> !file.getParent().endsWith("support"))
                            .map(file -> file.getFileName().toString())
                            .filter(name -> name.endsWith("Command.java")))
                    .isNotEmpty()
                    .isSubsetOf(registered);
        }
    }
}
