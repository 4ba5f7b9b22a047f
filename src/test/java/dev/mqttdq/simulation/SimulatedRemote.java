package dev.mqttdq.simulation;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;

/**
 * One model broker behind a link, in virtual time, for tests that script an exact sequence of events. A random search
 * rarely finds those that need three or four faults in the right order.
 */
public final class SimulatedRemote implements AutoCloseable {

    /** In each direction. */
    public static final Duration LATENCY = Duration.ofMillis(10);

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final Random random = new Random(1);
    private final Scheduler scheduler = new Scheduler(random);
    private final Trace trace = new Trace(scheduler);
    private final LogCapture logs = new LogCapture(scheduler, trace);
    private final BridgeSettings defaults = bridge().build(Path.of(""));
    private final Ledger ledger = new Ledger(scheduler, trace, name -> Route.of(defaults, false));
    private final ModelBroker broker = LedgerPolicy.broker("remote", scheduler, ledger, trace, 0, new Random(0));
    private final ConnectFilter filter = new ConnectFilter(broker);
    private final Link link = new Link(scheduler, filter, LATENCY);
    private final List<Message> messages = new ArrayList<>();
    private final Network network;
    private int connectionAttempts;

    public SimulatedRemote() {
        ledger.faults.begins(Fault.CUT, Duration.ZERO);
        network = new Network(new SimulatedPlatform(scheduler, random, port -> {
            connectionAttempts++;
            return link;
        }));
    }

    /** Settings for a bridge to this broker. */
    public static BridgeSettingsBuilder bridge() {
        return BridgeSettingsBuilder.to("127.0.0.1", 1).remoteTopic("out/${topic}");
    }

    public ClientRuntime runtime() {
        SerialLoop loop = network.ingressLoop("test", scheduler::nanoTime);
        return new ClientRuntime(loop, network, scheduler.clock());
    }

    public Network network() {
        return network;
    }

    /** From now on, a DISCONNECT names an exceeded quota or a takeover. */
    public void giveReasons() {
        broker.policy(Restrictions.class).disconnectCode = 0x97;
        broker.choices.add(ModelBroker.Choice.REPORTS_TAKEOVER);
    }

    public int connectionAttempts() {
        return connectionAttempts;
    }

    /** A message that the broker expects from a bridge. */
    public ApplicationMessage message(String topic, Qos qos, int bytes) {
        return expect(ledger.create("b", topic, qos.value(), bytes, false), qos);
    }

    /** A message on which the broker closes the connection. */
    public ApplicationMessage poison(String topic) {
        return expect(ledger.create("b", topic, 1, 0, true), Qos.AT_LEAST_ONCE);
    }

    private ApplicationMessage expect(Message message, Qos qos) {
        ledger.sentBySource(message, false);
        ledger.appending(message);
        message.stored = true;
        messages.add(message);
        return new ApplicationMessage(
                message.topic, message.payload(), qos, false, scheduler.clock().millis(), MessageProperties.NONE);
    }

    /** How often each {@link #message} has reached the broker's subscribers. */
    public List<Integer> deliveries() {
        return messages.stream().map(message -> message.deliveries).toList();
    }

    /** How many messages a later one of their topic has overtaken. */
    public long overtaken() {
        return messages.stream().filter(ledger::wasOvertaken).count();
    }

    /** Another client of the broker publishes with QoS 1. */
    public void publish(String topic, int bytes) {
        broker.publish(ledger.create("b", topic, 1, bytes, false));
    }

    /** Resets the open connections and refuses new ones. */
    public void beginOutage() {
        link.setState(Link.State.REFUSING);
    }

    /** TCP connects, but nothing arrives. */
    public void dropEverything() {
        link.setState(Link.State.SILENT);
    }

    /** The broker receives everything, but its responses are lost. */
    public void dropResponses() {
        link.setState(Link.State.ONE_WAY);
    }

    /** Decides on each new connection by its protocol level: 4 for MQTT 3.1.1, or 5. */
    public void filterConnects(IntFunction<ConnectFilter.Response> byVersion) {
        filter.setPolicy(byVersion);
    }

    public void ignorePings() {
        broker.policy(Restrictions.class).ignoresPings = true;
    }

    /** The broker closes the connection on a message beyond this many in ten seconds; 0 for no limit. */
    public void setQuota(int messages) {
        broker.policy(Restrictions.class).quota = messages;
    }

    public void repairLink() {
        link.setState(Link.State.UP);
    }

    /** The broker loses all sessions. */
    public void restart() {
        broker.restart();
    }

    /** Another client connects once with each of these client IDs, and leaves an empty session. */
    public void replaceSessions(String clientIdPrefix) {
        broker.replaceSessions(clientIdPrefix);
    }

    public void runFor(Duration time) {
        scheduler.runUntil(() -> false, time);
    }

    /** Fails with the trace if the condition stays false for some minutes of virtual time. */
    public void runUntil(String description, BooleanSupplier condition) {
        if (!scheduler.runUntil(condition, TIMEOUT)) {
            throw new AssertionError("timeout while waiting until " + description + "\n" + trace);
        }
    }

    @Override
    public void close() {
        network.close();
        logs.close();
    }
}
