package dev.mqttdq.cli.messages;

import dev.mqttdq.cli.support.Terminal;

/** Reports a long operation on standard error, in steps that grow with the count. Not thread-safe. */
final class Progress {

    private static final long MIN_STEP = 10_000;

    private final Terminal terminal;
    private final String activity;
    private long next = MIN_STEP;

    Progress(Terminal terminal, String activity) {
        this.terminal = terminal;
        this.activity = activity;
    }

    void report(long messages) {
        if (messages >= next) {
            terminal.inform(activity + ": " + messages + " messages");
            next = messages + Math.max(MIN_STEP, messages / 10);
        }
    }
}
