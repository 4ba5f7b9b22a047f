package dev.mqttdq.config;

import java.util.List;

/** Thrown when a configuration is rejected as a whole; {@link #problems} lists all its errors. */
public final class InvalidConfigurationException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient List<Problem> problems;

    public InvalidConfigurationException(List<Problem> problems) {
        super("Invalid configuration:\n" + Problem.lines(problems));
        this.problems = List.copyOf(problems);
    }

    /** All problems; never empty. */
    public List<Problem> problems() {
        return problems;
    }

    public static void throwIfAny(List<Problem> problems) {
        if (!problems.isEmpty()) {
            throw new InvalidConfigurationException(problems);
        }
    }
}
