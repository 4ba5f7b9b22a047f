package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.PasswordPrompt;
import dev.mqttdq.cli.support.Terminal;
import java.io.IOException;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;
import picocli.CommandLine.Command;

/** Hashes a password. It reads the password from standard input, because other users can see a process's arguments. */
@Command(name = "hash", description = "Print the bcrypt hash of a password from a prompt or standard input.")
final class HashCommand implements Runnable {

    private final Terminal terminal;

    HashCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void run() {
        try {
            String password = PasswordPrompt.read(terminal);
            if (password == null || password.isEmpty()) {
                throw new CommandFailure(ExitCode.USAGE, "Expected a password on standard input.");
            }
            terminal.out().println("{bcrypt}" + new BCryptPasswordEncoder().encode(password));
        } catch (IOException | IllegalArgumentException e) {
            throw new CommandFailure(ExitCode.USAGE, "Cannot hash the password: " + e.getMessage(), e);
        }
    }
}
