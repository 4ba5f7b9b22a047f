package dev.mqttdq.config.source;

/** A text is not of the format it should have. The message says what must be otherwise, and quotes nothing that may be secret. */
final class ConfigSyntaxException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** @param problem what must be otherwise, in words that follow the file's name */
    ConfigSyntaxException(String problem) {
        super(problem);
    }
}
