package dev.mqttdq.cli;

import dev.mqttdq.cli.messages.MessagesCommand;
import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.message.NearestName;
import dev.mqttdq.message.Printable;
import dev.mqttdq.version.BuildInfo;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** The root command: registers the subcommands and turns their failures into messages and exit codes. */
@Command(
        name = "mqtt-dq",
        customSynopsis = {"mqtt-dq [--config=FILE] [--PROPERTY=VALUE]...", "       mqtt-dq COMMAND [ARGUMENT]..."},
        description = {
            "",
            "Disk-backed MQTT bridges and message queues.",
            "Without a command, runs the service. --config=FILE is short for",
            "--mqtt-dq.config-file=FILE. Use 'COMMAND --help' for details.",
            ""
        },
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:Success",
            "1:Invalid input, or the operation failed",
            "2:Invalid command line",
            "3:Incomplete drain, degraded status or unverified delivery",
            "4:The service is unreachable, or authentication failed"
        })
public final class CommandLine {

    /** Options that show that the user did not mean to start the service. */
    private static final Pattern COMMAND_OPTION = Pattern.compile("-h|--help|--version|--url(=.*)?");

    /**
     * @param create creates the command. It is a lambda, so that the command's class is loaded only when it is needed.
     */
    private record Subcommand(String name, Function<Terminal, Object> create) {}

    /**
     * The subcommands, in the order of the help. LauncherCommandsTest copies the names of those that only call a
     * running service into the launcher script.
     */
    private static final List<Subcommand> SUBCOMMANDS = List.of(
            new Subcommand("check", terminal -> new CheckCommand(terminal)),
            new Subcommand("route", terminal -> new RouteCommand(terminal)),
            new Subcommand("import", terminal -> new ImportCommand(terminal)),
            new Subcommand("hash", terminal -> new HashCommand(terminal)),
            new Subcommand("status", terminal -> new StatusCommand(terminal)),
            new Subcommand("pause", terminal -> new PauseCommand.Pause(terminal)),
            new Subcommand("resume", terminal -> new PauseCommand.Resume(terminal)),
            new Subcommand(
                    "messages",
                    terminal -> MessagesCommand.parser(terminal).addSubcommand(new ReplayCommand(terminal))),
            new Subcommand(
                    "queues",
                    terminal -> new picocli.CommandLine(new QueuesCommand(terminal))
                            .addSubcommand(new GroupCommand(terminal))),
            new Subcommand("connections", terminal -> new ConnectionsCommand(terminal)),
            new Subcommand("disconnect", terminal -> new DisconnectCommand(terminal)),
            new Subcommand("fleet", terminal -> new FleetCommand(terminal)),
            new Subcommand("site", terminal -> new SiteCommand(terminal)),
            new Subcommand("top", terminal -> new TopCommand(terminal)),
            new Subcommand("tail", terminal -> new TailCommand(terminal)),
            new Subcommand("verify", terminal -> new VerifyCommand(terminal)),
            new Subcommand("diagnostics", terminal -> new DiagnosticsCommand(terminal)),
            new Subcommand("drain", terminal -> new DrainCommand(terminal)),
            new Subcommand("migrate", terminal -> new MigrateCommand(terminal)));

    private static final int FILE_TYPE_MASK = 0xf000;
    private static final int FILE_TYPE_PIPE = 0x1000;

    private final Terminal terminal;
    private final boolean writesToProcessOutput;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show this help.")
    boolean help;

    public CommandLine(InputStream in, PrintStream out, PrintStream err, Function<String, @Nullable String> variables) {
        writesToProcessOutput = out.equals(System.out);
        // Write UTF-8 whatever the locale, because the output is often redirected into a configuration file.
        terminal = new Terminal(
                in,
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                variables);
    }

    /** Whether the arguments name a command. Otherwise they are properties for starting the service. */
    public static boolean isCommand(String... arguments) {
        return arguments.length > 0
                && (!arguments[0].startsWith("--")
                        || Stream.of(arguments).anyMatch(COMMAND_OPTION.asMatchPredicate())
                        || indexOfCommand(List.of(arguments)) >= 0);
    }

    /** The position of the first argument that names a command, or -1. */
    private static int indexOfCommand(List<String> arguments) {
        return IntStream.range(0, arguments.size())
                .filter(index -> !arguments.get(index).startsWith("-"))
                .filter(index -> index == 0 || !arguments.get(index - 1).equals("--config"))
                .filter(index ->
                        !named(arguments.get(index)).isEmpty() || commandNames().contains(arguments.get(index)))
                .findFirst()
                .orElse(-1);
    }

    /**
     * The names of all commands. They are computed on demand, so that an ordinary start of the service does not spend
     * time on building the parser.
     */
    private static Set<String> commandNames() {
        return new CommandLine(System.in, System.out, System.err, name -> null)
                .parser()
                .getSubcommands()
                .keySet();
    }

    public int run(String... arguments) {
        int exitCode = execute(arguments);
        if (terminal.out().checkError() && !writesToPipe()) {
            terminal.err().println("Cannot write to standard output; the output is incomplete.");
            return ExitCode.INVALID;
        }
        return exitCode;
    }

    /**
     * Whether standard output is a pipe. A failed write to a pipe is no error: it only means that the reader needs no
     * more, as in {@code status | head -1}.
     */
    private boolean writesToPipe() {
        try {
            return writesToProcessOutput
                    && Files.getAttribute(Path.of("/dev/stdout"), "unix:mode") instanceof Integer mode
                    && (mode & FILE_TYPE_MASK) == FILE_TYPE_PIPE;
        } catch (IOException | UnsupportedOperationException unknownType) {
            return false;
        }
    }

    private int execute(String... arguments) {
        List<String> ordered = new ArrayList<>(List.of(arguments));
        int command = arguments.length > 0 && arguments[0].startsWith("--") ? indexOfCommand(ordered) : -1;
        if (command > 0) {
            if (ordered.subList(0, command).stream().anyMatch(option -> option.matches("--config(=.*)?"))) {
                terminal.err()
                        .printf(
                                "--config applies only to the service, not to '%1$s'; see '%1$s --help'.%n",
                                arguments[command]);
                return ExitCode.USAGE;
            }
            // Move the command to the front, so that options which were typed before it apply to it.
            Collections.rotate(ordered, -command);
        }
        // Register only the named subcommand, because picocli would take longer to inspect all of them than to run one.
        List<Subcommand> named = ordered.isEmpty() ? List.of() : named(ordered.get(0));
        picocli.CommandLine parser = parser(named.isEmpty() ? SUBCOMMANDS : named);
        if (!named.isEmpty() && readsFile(parser.getSubcommands().get(ordered.get(0)))) {
            unwrapConfigOption(ordered);
        }
        return parser.execute(ordered.toArray(String[]::new));
    }

    private static boolean readsFile(picocli.@Nullable CommandLine command) {
        return command != null
                && command.getCommandSpec().positionalParameters().stream()
                        .anyMatch(parameter -> parameter.paramLabel().equals("FILE"));
    }

    /**
     * Turns {@code --config FILE} into the positional argument {@code FILE}, so that a command accepts its file in the
     * same form as the service.
     */
    private static void unwrapConfigOption(List<String> arguments) {
        for (int index = 1; index < arguments.size() && arguments.get(index).startsWith("-"); index++) {
            String option = arguments.get(index);
            if (option.equals("--config")) {
                arguments.remove(index);
                return;
            }
            if (option.startsWith("--config=")) {
                arguments.set(index, option.substring("--config=".length()));
                return;
            }
        }
    }

    private static List<Subcommand> named(String name) {
        return SUBCOMMANDS.stream()
                .filter(command -> command.name().equals(name))
                .toList();
    }

    picocli.CommandLine parser() {
        return parser(SUBCOMMANDS);
    }

    private picocli.CommandLine parser(List<Subcommand> subcommands) {
        picocli.CommandLine root = new picocli.CommandLine(this);
        subcommands.forEach(command -> root.addSubcommand(command.create().apply(terminal)));
        return root
                // A topic can start with "@" or "-", so picocli must not read it as an argument file or an option.
                .setExpandAtFiles(false)
                .setUnmatchedOptionsArePositionalParams(true)
                .setOverwrittenOptionsAllowed(true)
                .setOut(new PrintWriter(terminal.out(), true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(terminal.err(), true, StandardCharsets.UTF_8))
                .setParameterExceptionHandler(this::misused)
                .setExecutionExceptionHandler((failure, command, parsed) -> {
                    if (!(failure instanceof CommandFailure expected)) {
                        throw failure;
                    }
                    terminal.err().println(expected.getMessage());
                    return expected.exitCode();
                });
    }

    @Command(name = "version", aliases = "--version", description = "Print the version.")
    void version() {
        terminal.out().println("mqtt-dq " + BuildInfo.CURRENT.describe());
    }

    @Command(name = "generate-completion", description = "Print a completion script for bash and zsh.")
    void generateCompletion() {
        terminal.out().println(AutoComplete.bash("mqtt-dq", parser()));
    }

    @Command(name = "help", description = "Show the help of a command.")
    int help(@Parameters(paramLabel = "COMMAND", description = "Command name.") @Nullable List<String> command) {
        return execute(Stream.concat(Stream.ofNullable(command).flatMap(List::stream), Stream.of("--help"))
                .toArray(String[]::new));
    }

    private int misused(ParameterException failure, String[] arguments) {
        picocli.CommandLine command = failure.getCommandLine();
        if (command.getParent() == null && arguments.length > 0 && arguments[0].startsWith("--")) {
            // Do not quote the arguments, because the value of an option may be a secret.
            terminal.err().println("Expected a command, as in 'status --url=URL'.");
        } else if (command.getParent() == null && arguments.length > 0) {
            terminal.err()
                    .println("unknown command '" + Printable.of(arguments[0]) + "'"
                            + NearestName.similar(
                                            arguments[0],
                                            command.getSubcommands().keySet())
                                    .map(nearest -> "; did you mean '" + nearest + "'?")
                                    .orElse(""));
        } else {
            terminal.err().println(failure.getMessage());
        }
        command.usage(terminal.err());
        return ExitCode.USAGE;
    }
}
