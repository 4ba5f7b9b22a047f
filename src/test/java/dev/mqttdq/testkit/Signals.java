package dev.mqttdq.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Signals to a process that the test started. */
public final class Signals {

    private static final Duration EXIT_TIMEOUT = Duration.ofMinutes(1);

    private Signals() {}

    public static void freeze(Process process) {
        send("STOP", process);
    }

    public static void thaw(Process process) {
        send("CONT", process);
    }

    /** Sends SIGKILL, and waits for the process to exit. */
    public static void kill(Process process) {
        process.destroyForcibly();
        await(process);
    }

    /** Sends SIGTERM, and returns the exit code. */
    static int terminate(Process process) {
        return terminate(process, EXIT_TIMEOUT);
    }

    static int terminate(Process process, Duration timeout) {
        process.destroy();
        return await(process, timeout);
    }

    /** Waits for the exit code. A process that does not exit within a minute is killed and reported. */
    static int await(Process process) {
        return await(process, EXIT_TIMEOUT);
    }

    private static int await(Process process, Duration timeout) {
        try {
            if (!process.waitFor(timeout.toSeconds(), TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new AssertionError("did not end within " + timeout.toSeconds() + " s: " + process.info());
            }
            return process.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for " + process.info(), e);
        }
    }

    private static void send(String signal, Process process) {
        try {
            Process kill = new ProcessBuilder("sh", "-c", "kill -" + signal + " " + process.pid())
                    .inheritIO()
                    .start();
            if (await(kill) != 0) {
                throw new IllegalStateException("kill -" + signal + " " + process.pid() + " failed");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
