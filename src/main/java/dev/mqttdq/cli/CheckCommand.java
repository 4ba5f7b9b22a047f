package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.NodeOption;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.reload.DeploymentCheck;
import dev.mqttdq.config.source.ConfigFile;
import dev.mqttdq.config.source.EnvironmentNames;
import dev.mqttdq.config.validation.AccountFiles;
import dev.mqttdq.config.validation.CredentialFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.slf4j.event.Level;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ObjectNode;

@Command(name = "check", description = "Validate a configuration file and its certificates.")
final class CheckCommand implements Callable<Integer> {

    private static final String NODE_PROPERTY = "--mqtt-dq.node-name=";

    private final Terminal terminal;

    @Parameters(index = "0", paramLabel = "FILE", description = "Configuration file.")
    Path file = Path.of("");

    @Parameters(index = "1..*", paramLabel = "--PROPERTY=VALUE", description = "Properties for --with-environment.")
    List<String> properties = new ArrayList<>();

    @Option(names = "--strict", description = "Fail on warnings too.")
    boolean strict;

    @Option(
            names = "--with-environment",
            description = "Include Spring properties and environment variables, as the service does.")
    boolean withEnvironment;

    @Option(
            names = "--portable",
            description =
                    "Skip and list what only the target machine can know: unset variables, files and the heap size.")
    boolean portable;

    @Option(names = "--json", description = "Print JSON.")
    boolean json;

    @Mixin
    NodeOption node = new NodeOption();

    CheckCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        if (!withEnvironment && !properties.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.USAGE, "Expected one file. Properties need --with-environment; see 'check --help'.");
        }
        if (withEnvironment && portable) {
            throw new CommandFailure(ExitCode.USAGE, "--portable ignores this machine, so omit --with-environment.");
        }
        ValidationReport report = portable ? ValidationReport.portable() : new ValidationReport();
        Configuration configuration;
        try {
            configuration = withEnvironment
                    ? DeploymentCheck.load(file, propertiesWithNode(), terminal.variables())
                    : ConfigurationLoader.ofFile(file, node.name(), terminal.variables(), report);
        } catch (InvalidConfigurationException e) {
            if (json) {
                return printJson(e.problems(), List.of(), List.of(), report.skipped());
            }
            throw CommandFailure.invalid(file, e);
        }
        List<Notice> notices = new ArrayList<>(configuration.notices());
        Map<String, Object> tree = new ConfigFile(file).tree();
        if (!withEnvironment && report.mayCheckMachine("the service's Spring properties and MQTT_DQ_ variables")) {
            EnvironmentNames names = new EnvironmentNames(SettingsTree.of(Settings.OF_FILE, tree));
            Set<String> variables = System.getenv().keySet();
            // Report mistakes in the variables only as warnings, because this shell's variables may not be the
            // service's.
            ValidationReport findings = ValidationReport.toleratingMistakes();
            names.check(variables, terminal.variables()::apply, findings);
            names.unreferenced(variables).forEach(findings::warn);
            notices.addAll(findings.notices());
            AccountFiles.ofVariables(terminal.variables())
                    .check()
                    .forEach(text -> notices.add(new Notice(Level.WARN, text)));
        }
        if (tree.isEmpty()) {
            notices.add(new Notice(Level.WARN, file + ConfigFile.IS_EMPTY));
        }
        notices.addAll(CredentialFiles.check(configuration, report::mayCheckMachine));
        if (json) {
            return printJson(List.of(), notices, configuration.notes(), report.skipped());
        }
        report(notices, terminal);
        configuration.notes().forEach(note -> terminal.err().println("note: " + note));
        report.skipped().forEach(subject -> terminal.err().println("skipped: " + subject));
        if (strict && !notices.isEmpty()) {
            throw new CommandFailure(ExitCode.INVALID, file + " has warnings, which --strict does not allow");
        }
        terminal.out()
                .printf(
                        Locale.ROOT,
                        "%s is valid (bridges: %d, remotes: %d)%n",
                        file,
                        configuration.bridges().size(),
                        configuration.remotes().size());
        return ExitCode.OK;
    }

    /** The problems have the same fields as in the REST API. Returns the exit code. */
    private int printJson(List<Problem> problems, List<Notice> warnings, List<String> notes, List<String> skipped) {
        boolean valid = problems.isEmpty() && (!strict || warnings.isEmpty());
        ObjectNode result = Json.object().put("file", file.toString()).put("valid", valid);
        result.putPOJO("problems", problems);
        result.putPOJO("warnings", warnings.stream().map(Notice::text).toList());
        result.putPOJO("notes", notes);
        if (portable) {
            result.putPOJO("skipped", skipped);
        }
        terminal.printJson(result);
        return valid ? ExitCode.OK : ExitCode.INVALID;
    }

    private List<String> propertiesWithNode() {
        List<String> all = new ArrayList<>(properties);
        String name = node.name();
        if (name != null) {
            // Remove a node name among the properties, because Spring would join the two values with a comma.
            all.removeIf(property -> property.startsWith(NODE_PROPERTY));
            all.add(NODE_PROPERTY + name);
        }
        return all;
    }

    /**
     * Prints every notice as a warning, even one at the level ERROR, because a variable that is missing in this shell
     * may well be set for the service.
     */
    static void report(List<Notice> notices, Terminal terminal) {
        notices.forEach(notice -> terminal.err().println("warning: " + notice.text()));
    }
}
