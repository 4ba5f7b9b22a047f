package dev.mqttdq.testkit;

import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.Network;
import java.time.Duration;
import java.time.InstantSource;

/** The threads of one side of a bridge under test. */
final class Loops implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final SerialLoop loop;
    private final Network network = new Network();
    private final ClientRuntime runtime;

    Loops(String name, InstantSource clock) {
        loop = new SerialLoop(name, System::nanoTime);
        runtime = new ClientRuntime(loop, network, clock);
    }

    ClientRuntime runtime() {
        return runtime;
    }

    /** Runs a task on the side's loop and waits for it. */
    void run(Runnable task) {
        try {
            if (!loop.executeAndWait(task, PATIENCE)) {
                throw new AssertionError("the loop is blocked");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for a loop", e);
        }
    }

    @Override
    public void close() {
        loop.close();
        network.close();
    }
}
