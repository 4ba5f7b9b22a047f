package dev.mqttdq.cli.support;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Reads a password from standard input, with a prompt and without echo if that is a terminal. It uses {@code stty},
 * because {@link System#console()} is unavailable once the output is redirected, as in {@code $(mqtt-dq hash)}.
 */
public final class PasswordPrompt {

    private PasswordPrompt() {}

    /** Returns null at the end of the input. */
    public static @Nullable String read(Terminal terminal) throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(terminal.in(), StandardCharsets.UTF_8));
        if (!terminal.in().equals(System.in) || !stty("-echo")) {
            return lines.readLine();
        }
        // Restore the echo in a shutdown hook, because that also runs after Ctrl+C.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stty("echo")));
        terminal.err().print("Password: ");
        terminal.err().flush();
        String password = lines.readLine();
        terminal.err().println();
        return password;
    }

    /**
     * Runs {@code stty} with this argument. Returns false if standard input is no terminal, or if this system lacks the
     * program.
     */
    static boolean stty(String mode) {
        try {
            Process stty = new ProcessBuilder("stty", mode)
                    .redirectInput(Redirect.INHERIT)
                    .redirectError(Redirect.DISCARD)
                    .start();
            return stty.onExit().join().exitValue() == 0;
        } catch (IOException e) {
            return false;
        }
    }
}
