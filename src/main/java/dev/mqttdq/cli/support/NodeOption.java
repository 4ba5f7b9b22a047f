package dev.mqttdq.cli.support;

import dev.mqttdq.config.value.SitePlaceholders;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that reads a configuration file as another site would. */
public final class NodeOption {

    // picocli interpolates ${...} unless the dollar sign is doubled.
    @Option(
            names = "--node",
            paramLabel = "NAME",
            description = "Value of $${node} (default: MQTT_DQ_NODE_NAME, or the host name).")
    @Nullable
    String name;

    /** Null if the option is absent. */
    public @Nullable String name() {
        if (name != null && (name.isBlank() || !SitePlaceholders.fitsTopic(name))) {
            throw new CommandFailure(ExitCode.USAGE, "--node must not be empty, or contain a wildcard (+, #) or ${.");
        }
        return name;
    }
}
