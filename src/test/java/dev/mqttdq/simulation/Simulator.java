package dev.mqttdq.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.mqttdq.testkit.InMemory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.LoggerFactory;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.context.IntegrationFlowContext;
import org.springframework.util.FileSystemUtils;

/** Runs simulations one after another. They share a Spring Integration context, which is slow to start. */
public final class Simulator implements AutoCloseable {

    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(Flows.class);

    /** Of all runs that have passed. */
    final Reach reach = new Reach();

    @EnableIntegration
    static class Flows {}

    /** @throws AssertionError with the seed, the settings and the trace, if an invariant is violated */
    Simulation.Result run(long seed) {
        return run(seed, 0);
    }

    /** @param redraws see {@link Simulation#run} */
    Simulation.Result run(long seed, int redraws) {
        try {
            Path directory = InMemory.directory("simulation");
            try {
                Simulation simulation = new Simulation(seed, directory, context.getBean(IntegrationFlowContext.class));
                Simulation.Result result = simulation.run(redraws);
                reach.add(simulation.reach());
                return result;
            } finally {
                FileSystemUtils.deleteRecursively(directory);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        context.close();
    }

    /** {@code <minutes> [first seed]} lists the failing seeds; {@code --seed <seed>} prints the trace of one. */
    public static void main(String[] arguments) {
        // The trace still gets the log of each run.
        ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.ERROR);
        int failures = 0;
        try (Simulator simulator = new Simulator()) {
            if (arguments[0].equals("--seed")) {
                System.out.println(simulator.run(Long.parseLong(arguments[1])));
                return;
            }
            long end = System.nanoTime()
                    + (long) (Double.parseDouble(arguments[0])
                            * Duration.ofMinutes(1).toNanos());
            long first = arguments.length > 1 ? Long.parseLong(arguments[1]) : System.currentTimeMillis();
            long seed = first;
            long delivered = 0;
            for (; System.nanoTime() - end < 0; seed++) {
                try {
                    delivered += simulator.run(seed).delivered();
                } catch (AssertionError violation) {
                    failures++;
                    System.out.println(
                            violation.getMessage().lines().findFirst().orElseThrow());
                }
            }
            System.out.printf(
                    "Seeds %d to %d: %d failed, %d messages delivered%n%s%n",
                    first, seed - 1, failures, delivered, simulator.reach);
        }
        System.exit(failures == 0 ? 0 : 1);
    }
}
