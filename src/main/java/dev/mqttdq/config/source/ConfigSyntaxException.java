package dev.mqttdq.config.source;

/**
 * A syntax error in a configuration text. The message states the requirement, and quotes nothing that may be secret.
 */
public final class ConfigSyntaxException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /**
     * @param problem the requirement, as a phrase that follows the file name
     */
    ConfigSyntaxException(String problem) {
        super(problem);
    }
}
