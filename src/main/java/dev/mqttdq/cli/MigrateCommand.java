package dev.mqttdq.cli;

import dev.mqttdq.cli.migrate.Migration;
import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.reload.DeploymentCheck;
import dev.mqttdq.store.StorageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(name = "migrate", description = "Copy a stopped service's data directory to Kafka.")
final class MigrateCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Parameters(index = "0", paramLabel = "FILE", description = "Configuration file.")
    Path file = Path.of("");

    @Parameters(
            index = "1..*",
            paramLabel = "--PROPERTY=VALUE",
            description = "The data directory and engine settings, as for the service.")
    List<String> properties = new ArrayList<>();

    MigrateCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try {
            return DeploymentCheck.with(file, properties, terminal.variables(), (configuration, bundles) -> {
                if (!configuration.engine().isKafka()) {
                    throw new CommandFailure(
                            ExitCode.USAGE,
                            "Name the target with --mqtt-dq.engine.type=kafka and --mqtt-dq.engine.kafka.bootstrap_servers");
                }
                new Migration(configuration, terminal.out()::println).run(bundles.get());
                return ExitCode.OK;
            });
        } catch (InvalidConfigurationException e) {
            throw CommandFailure.invalid(file, e);
        } catch (StorageException e) {
            throw new CommandFailure(
                    ExitCode.INVALID,
                    "Cannot migrate: " + e.getMessage()
                            + "\nNothing was deleted. Fix the cause and run the command again to resume.",
                    e);
        }
    }
}
