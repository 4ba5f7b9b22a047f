package dev.mqttdq.simulation;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.simulation.ModelBroker.Publication;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A site with a commands bridge, which compares each delivery with the true time of its publishing. */
final class DeadlineSite implements AutoCloseable {

    /** mosquitto delivers a message until the end of the second in which it expires. */
    private static final long BROKER_ROUNDING_MILLIS = 1_000;

    final ScriptedSite site;

    /** The deliveries that a device could have received after the deadline. */
    final List<String> late = new ArrayList<>();

    final Set<Integer> delivered = new HashSet<>();

    /** Further settings for the next start. */
    String settings = "";

    private final Duration deadline;
    private final List<Long> publishedAtMillis = new ArrayList<>();

    /** The time that has passed without the monotonic clock. */
    private Duration suspended = Duration.ZERO;

    private Duration clockError = Duration.ZERO;

    DeadlineSite(Path directory, Duration deadline, boolean v5, Duration roundTrip) {
        this.deadline = deadline;
        site = new ScriptedSite(directory);
        site.uplink = new Link(site.scheduler, site.cloud, roundTrip.dividedBy(2));
        site.cloud.supportsV5 = v5;
        site.systemClock =
                () -> site.scheduler.clock().instant().plus(suspended).plus(clockError);
        site.local.model.policies.add(new BrokerPolicy() {
            @Override
            public void routed(Publication message) {
                check(message);
            }
        });
    }

    private void check(Publication message) {
        int command = Integer.parseInt(message.text());
        delivered.add(command);
        long age = trueMillis() - publishedAtMillis.get(command);
        if (!(message.properties().getProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL)
                instanceof MqttProperties.IntegerProperty expiry)) {
            late.add("command %d has no expiry, at an age of %d ms".formatted(command, age));
        } else if (age + 1_000L * expiry.value() + BROKER_ROUNDING_MILLIS > deadline.toMillis() + 1) {
            late.add("command %d expires in %d s, at an age of %d ms".formatted(command, expiry.value(), age));
        }
    }

    private long trueMillis() {
        return site.scheduler.clock().millis() + suspended.toMillis();
    }

    void start() {
        site.begin("""
                remotes.cloud.max_reconnect_delay_s = null
                bridges.commands { source = cloud, remote = local, filter_topic = "commands/#", deadline = %ds }
                """.formatted(deadline.toSeconds()) + settings);
    }

    /** Starts the service, and waits until it receives commands. */
    void startAndSubscribe() {
        start();
        site.runUntil(() -> bridge().local() == BridgeSnapshot.Local.SUBSCRIBED);
    }

    BridgeSnapshot bridge() {
        return site.bridge("commands");
    }

    /** Returns the number of the command. */
    int publish(int qos, boolean retain) {
        int command = publishedAtMillis.size();
        publishedAtMillis.add(trueMillis());
        site.cloud.model.route(Publication.of("commands/" + command % 3, Integer.toString(command), qos, retain), null);
        return command;
    }

    int publish() {
        return publish(1, false);
    }

    /** Only the system clock counts the time for which the machine sleeps. */
    void suspend(Duration time) {
        suspended = suspended.plus(time);
    }

    void stepClock(Duration step) {
        clockError = clockError.plus(step);
    }

    @Override
    public void close() {
        site.close();
    }
}
