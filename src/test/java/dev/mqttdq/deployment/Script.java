package dev.mqttdq.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Shell scripts that run in the project's directory. */
final class Script {

    private Script() {}

    /** Returns the output of a script that must succeed within 15 minutes. */
    static String run(String script, Object... arguments) throws IOException {
        ProcessBuilder shell = new ProcessBuilder("timeout", "15m", "sh", "-ec", script, "sh");
        for (Object argument : arguments) {
            shell.command().add(argument.toString());
        }
        Process process = shell.redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue())
                .as("%s%n%s", shell.command(), output)
                .isZero();
        return output;
    }
}
