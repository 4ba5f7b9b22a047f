package dev.mqttdq.startup;

import org.springframework.context.SmartLifecycle;

/** Runs an action when its phase starts. Thread-safe. */
public final class StartStep implements SmartLifecycle, DataPath {

    private final int phase;
    private final Runnable action;
    private volatile boolean running;

    public StartStep(int phase, Runnable action) {
        this.phase = phase;
        this.action = action;
    }

    @Override
    public void start() {
        action.run();
        running = true;
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return phase;
    }
}
