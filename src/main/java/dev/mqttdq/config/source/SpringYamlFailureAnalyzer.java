package dev.mqttdq.config.source;

import dev.mqttdq.config.InvalidConfigurationException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;

/**
 * Replaces the stack trace for an invalid {@code application.yaml}, which would quote the line and any secret in it.
 */
final class SpringYamlFailureAnalyzer implements FailureAnalyzer {

    @Override
    public @Nullable FailureAnalysis analyze(Throwable failure) {
        return ConfigFileFormats.springYamlProblem(failure)
                .map(problem -> new FailureAnalysis(
                        problem.toString(), "Fix the file.", new InvalidConfigurationException(List.of(problem))))
                .orElse(null);
    }
}
