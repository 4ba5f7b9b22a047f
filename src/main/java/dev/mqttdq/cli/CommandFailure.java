package dev.mqttdq.cli;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** An expected failure, printed without a stack trace. */
final class CommandFailure extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final int exitCode;

    CommandFailure(int exitCode, String message) {
        this(exitCode, message, null);
    }

    CommandFailure(int exitCode, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.exitCode = exitCode;
    }

    static CommandFailure invalid(Path file, InvalidConfigurationException cause) {
        return new CommandFailure(
                CommandLine.INVALID, file + " is not valid:\n" + Problem.lines(cause.problems()), cause);
    }

    int exitCode() {
        return exitCode;
    }
}
