package dev.mqttdq.cli;

import dev.mqttdq.cli.mosquitto.MosquittoImport;
import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Route;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.reload.DeploymentCheck;
import dev.mqttdq.message.NearestName;
import dev.mqttdq.message.Printable;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;

/**
 * The commands {@code check FILE}, {@code route FILE TOPIC [BROKER]} and {@code import MOSQUITTO.CONF}, which look at the file alone,
 * need no broker, and change nothing; {@code drain}, which asks the running service on this machine to empty itself; and
 * {@code hash}, which makes of a password what the configuration of the queues' listener holds.
 */
public final class CommandLine {

    /** Everything is as it should be. */
    public static final int OK = 0;

    /** The configuration is not valid. */
    public static final int INVALID = 1;

    /** The command was not understood. */
    public static final int USAGE = 2;

    /** The service could not be drained: something remains. */
    public static final int REMAINS = 3;

    /** The service does not answer, or not to this login. */
    public static final int UNREACHABLE = 4;

    private static final Set<String> HELP = Set.of("help", "--help", "-h");
    private static final Set<String> VERSION = Set.of("version", "--version");
    private static final List<String> COMMANDS =
            List.of("check", "route", "import", "drain", "hash", "version", "help");

    private static final String USAGE_TEXT = """
            usage: java -jar mqtt-dq.jar [--mqtt-dq.config-file=FILE] [--SETTING=VALUE]…   runs the service
                   java -jar mqtt-dq.jar check FILE [--with-environment [--SETTING=VALUE]…]
                   java -jar mqtt-dq.jar route FILE TOPIC [BROKER]
                   java -jar mqtt-dq.jar import MOSQUITTO.CONF
                   java -jar mqtt-dq.jar drain [--if-leaving] [--deadline=SECONDS] [--port=PORT] [--https]
                   java -jar mqtt-dq.jar hash < FILE-WITH-PASSWORD
                   java -jar mqtt-dq.jar version""";

    private final InputStream in;
    private final PrintStream out;
    private final PrintStream err;
    private final Function<String, @Nullable String> variables;

    /**
     * @param variables the variables of the operating system, by name
     */
    public CommandLine(InputStream in, PrintStream out, PrintStream err, Function<String, @Nullable String> variables) {
        this.in = in;
        this.out = out;
        this.err = err;
        this.variables = variables;
    }

    /** Whether the program was called for a command, known or not, instead of the service, which has only settings. */
    public static boolean isCommand(String... arguments) {
        return arguments.length > 0
                && (!arguments[0].startsWith("--") || HELP.contains(arguments[0]) || VERSION.contains(arguments[0]));
    }

    public int run(String... arguments) {
        String command = arguments.length == 0 ? "" : arguments[0];
        try {
            if (command.equals("check") && arguments.length == 2) {
                return check(arguments[1], load(arguments[1]));
            }
            if (command.equals("check") && arguments.length > 2 && arguments[2].equals("--with-environment")) {
                List<String> settings = List.of(arguments).subList(3, arguments.length);
                return check(arguments[1], DeploymentCheck.load(Path.of(arguments[1]), settings, variables));
            }
            if (command.equals("route") && (arguments.length == 3 || arguments.length == 4)) {
                return route(arguments[1], arguments[2], arguments.length == 4 ? arguments[3] : BrokerSettings.LOCAL);
            }
            if (command.equals("import") && arguments.length == 2) {
                return importMosquitto(Path.of(arguments[1]));
            }
            if (command.equals("drain")) {
                List<String> others = List.of(arguments).subList(1, arguments.length);
                return new DrainCommand(out, err, variables, others).run();
            }
            if (command.equals("hash") && arguments.length == 1) {
                return hash();
            }
            if (VERSION.contains(command)) {
                String release = CommandLine.class.getPackage().getImplementationVersion();
                out.println("mqtt-dq " + (release == null ? "(not built)" : release));
                return OK;
            }
            if (HELP.contains(command)) {
                out.println(USAGE_TEXT);
                return OK;
            }
            if (!COMMANDS.contains(command)) {
                err.println("unknown command '" + Printable.of(command) + "'"
                        + NearestName.similar(command, COMMANDS)
                                .map(nearest -> "; did you mean '" + nearest + "'?")
                                .orElse(""));
            }
        } catch (InvalidConfigurationException e) {
            err.println(arguments[1] + " is not valid:");
            e.problems().forEach(problem -> err.println("  - " + problem));
            return INVALID;
        } catch (IllegalArgumentException e) {
            err.println(e.getMessage());
        }
        err.println(USAGE_TEXT);
        return USAGE;
    }

    /** The password is one line of the standard input: arguments can be seen by everybody on the machine. */
    private int hash() {
        try {
            String password = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).readLine();
            if (password == null || password.isEmpty()) {
                err.println("no password in the standard input");
                return USAGE;
            }
            out.println("{bcrypt}" + new BCryptPasswordEncoder().encode(password));
            return OK;
        } catch (IOException | IllegalArgumentException e) {
            err.println("cannot hash the password: " + e.getMessage());
            return USAGE;
        }
    }

    private int check(String file, Configuration configuration) {
        for (Notice notice : configuration.notices()) {
            err.println((notice.level() == Level.ERROR ? "error: " : "warning: ") + notice.text());
        }
        out.printf(
                "%s is valid (bridges: %d, remotes: %d)%n",
                file, configuration.bridges().size(), configuration.remotes().size());
        return OK;
    }

    private int route(String file, String topic, String broker) {
        Configuration configuration = load(file);
        List<Route> routes = Route.of(configuration, topic, broker);
        routes.forEach(route -> out.println(line(route)));
        if (routes.isEmpty()) {
            out.println("no bridge takes " + topic);
        }
        if (broker.equals(BrokerSettings.LOCAL)) {
            configuration.queues().declared().values().stream()
                    .filter(queue -> queue.topicFilter().matches(topic))
                    .forEach(queue -> out.println("queue " + queue.name() + ": by "
                            + queue.topicFilter().value()));
        }
        return OK;
    }

    private int importMosquitto(Path file) {
        try {
            out.print(MosquittoImport.convert(file, InetAddress.getLocalHost().getHostName()));
            return OK;
        } catch (IOException | IllegalArgumentException e) {
            err.println("cannot import " + file + ": " + e.getMessage());
            return INVALID;
        }
    }

    private Configuration load(String file) {
        return ConfigurationLoader.ofFile(Path.of(file), variables);
    }

    private static String line(Route route) {
        if (route.excludedBy() != null) {
            return "%s: kept away by exclude_topic %s".formatted(route.bridge(), route.excludedBy());
        }
        return "%s%s: partition %d, connector %d, remote %s (%s), topic %s%s"
                .formatted(
                        route.bridge(),
                        route.enabled() ? "" : " (disabled)",
                        route.partition(),
                        route.connector(),
                        route.remote(),
                        route.server(),
                        route.remoteTopic(),
                        route.deliverable() ? "" : " (too long: dropped)");
    }
}
