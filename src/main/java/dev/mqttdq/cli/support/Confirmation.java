package dev.mqttdq.cli.support;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;

/** Asks the user before a destructive step. */
public final class Confirmation {

    private Confirmation() {}

    /** Whether standard input is a terminal. */
    public static boolean isPossible(Terminal terminal) {
        return terminal.in().equals(System.in) && PasswordPrompt.stty("-g");
    }

    /** Ends the command unless the user agrees. */
    public static void require(Terminal terminal, String question) {
        terminal.err().print(question + " [y/N] ");
        terminal.err().flush();
        try {
            String answer = new BufferedReader(new InputStreamReader(terminal.in(), StandardCharsets.UTF_8)).readLine();
            if (answer == null || !answer.strip().matches("(?i)y|yes")) {
                throw new CommandFailure(ExitCode.INVALID, "Nothing was changed.");
            }
        } catch (IOException e) {
            throw new CommandFailure(ExitCode.INVALID, "Cannot read the answer: " + e.getMessage(), e);
        }
    }
}
