package dev.mqttdq.config.validation;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Prints every problem of a configuration with which the service cannot start. */
final class ConfigurationFailureAnalyzer extends AbstractFailureAnalyzer<InvalidConfigurationException> {

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable rootFailure, InvalidConfigurationException cause) {
        return new FailureAnalysis(
                "Invalid configuration:\n\n" + Problem.lines(cause.problems()),
                "Fix the problems above. Run 'java -jar mqtt-dq.jar check FILE' to validate a file without starting the service.",
                cause);
    }
}
