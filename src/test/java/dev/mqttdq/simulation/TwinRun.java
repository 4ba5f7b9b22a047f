package dev.mqttdq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import dev.mqttdq.bridge.status.MessageCounts;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.simulation.TwinScenario.Trait;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** One run of a {@link TwinScenario}, and what the subscriber at the remote has got. Messages are numbered. */
final class TwinRun implements BrokerPolicy {

    /** What mosquitto queues for a subscriber by default. */
    private static final int SUBSCRIBER_QUEUE = 1_000;

    /** The two runs reconnect at slightly different times, which decides about messages that expire just then. */
    private static final int RECONNECT_SECONDS = 3;

    private static final int LARGE_MESSAGE = 50;
    private static final int LARGE_BYTES = 1 << 20;

    /** By number, the highest QoS with which the remote got a message. */
    final Map<Integer, Integer> qos = new TreeMap<>();

    /** The packets that the remote has accepted, including the repeats. */
    int packets;

    /** The messages that the bridge has counted as expired or too old. */
    long expired;

    /** The messages with QoS 1 in the order of their arrival, as the session of an offline subscriber queues them. */
    final List<Integer> offlineSession = new ArrayList<>();

    /** In the order of their first arrival. */
    final Set<Integer> received = new LinkedHashSet<>();

    /** The messages that expire while the bridge reconnects. */
    final Set<Integer> borderline = new LinkedHashSet<>();

    final List<Long> backlogAfterPass = new ArrayList<>();
    final Map<String, String> retained = new TreeMap<>();
    int published;
    int publishedInWarmUp;

    private final TwinScenario scenario;
    private final ScriptedSite site;
    private boolean subscribed = true;
    private double queuedForSubscriber;
    private long queuedAtNanos;

    /** Counts from the start of the first outage; negative during the warm-up. */
    private int second = -1;

    private TwinRun(TwinScenario scenario, ScriptedSite site) {
        this.scenario = scenario;
        this.site = site;
        site.cloud.model.policies.add(this);
    }

    /** @param twin whether the bridge has neither a pace nor a wait for subscribers */
    static TwinRun of(TwinScenario scenario, boolean twin, Path directory) {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            TwinRun run = new TwinRun(scenario, site);
            run.run(twin);
            return run;
        }
    }

    private void run(boolean twin) {
        site.uplink.bytesPerSecond = scenario.has(Trait.LARGE_MESSAGE) ? LARGE_BYTES / 5 : 0;
        site.begin(scenario.settings(twin));
        site.run(ofSeconds(5));
        publish(40);
        publishedInWarmUp = published;
        site.run(ofMinutes(5));

        second = 0;
        Link failing = scenario.waitsAtSource() ? site.loopback : site.uplink;
        for (int pass = 0; pass < scenario.passes(); pass++) {
            failing.setState(Link.State.REFUSING);
            subscribed = scenario.lateSeconds() == 0;
            publish(pass == 0 ? scenario.burst() : 0);
            publishSteadily(scenario.downSeconds());
            failing.setState(Link.State.UP);
            publishSteadily(scenario.lateSeconds());
            subscribed = true;
            publishSteadily(scenario.upSeconds() - scenario.lateSeconds());
            MessageCounts counts = site.bridge("up").counts();
            backlogAfterPass.add(counts.enqueue() - counts.dequeue());
        }
        site.run(ofMinutes(4));
        Map<String, Long> drops = site.bridge("up").counts().dropByReason();
        expired = drops.getOrDefault("expired", 0L) + drops.getOrDefault("too_old", 0L);
        site.cloud.model.retained.forEach((topic, message) -> retained.put(topic, message.text()));
    }

    private void publishSteadily(int seconds) {
        for (int end = second + seconds; second < end; second++) {
            for (int half = 0; half < 2; half++) {
                publish((scenario.perSecond() + half) / 2);
                site.run(ofMillis(500));
            }
        }
    }

    private void publish(int count) {
        MqttProperties expiry = new MqttProperties();
        if (scenario.lifetimeSeconds() > 0 && !scenario.byMaxAge()) {
            expiry.add(new MqttProperties.IntegerProperty(
                    MqttProperties.PUBLICATION_EXPIRY_INTERVAL, scenario.lifetimeSeconds()));
        }
        int lifeAtReturn = second + scenario.lifetimeSeconds() - scenario.downSeconds();
        for (int i = 0; i < count; i++) {
            int number = published++;
            if (second >= 0 && scenario.expires(number) && lifeAtReturn <= RECONNECT_SECONDS) {
                borderline.add(number);
            }
            String topic = scenario.topics().of(number);
            boolean isLarge = number == LARGE_MESSAGE && scenario.has(Trait.LARGE_MESSAGE);
            byte[] payload = (number + " ".repeat(isLarge ? LARGE_BYTES : 0)).getBytes(UTF_8);
            MqttProperties properties = scenario.expires(number) ? expiry : MqttProperties.NO_PROPERTIES;
            boolean retain = topic.equals("a/3") && scenario.lateSeconds() == 0;
            site.local.model.route(
                    new Publication(topic, payload, scenario.qosOf(number), retain, properties, null), null);
        }
    }

    @Override
    public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
        Integer number = numberOf(message);
        if (number != null) {
            packets++;
            qos.merge(number, message.qos(), Math::max);
        }
        if (second >= 0 && scenario.has(Trait.RULE)) {
            routed(message);
            return Verdict.NO_SUBSCRIBERS;
        }
        return subscribed ? Verdict.ACCEPT : Verdict.NO_SUBSCRIBERS;
    }

    @Override
    public void routed(Publication message) {
        Integer number = numberOf(message);
        if (number != null && message.qos() > 0) {
            offlineSession.add(number);
        }
        if (number != null && subscriberHasRoom()) {
            received.add(number);
        }
    }

    private static Integer numberOf(Publication message) {
        String text = message.text().strip();
        return text.matches("\\d+") ? Integer.valueOf(text) : null;
    }

    private boolean subscriberHasRoom() {
        if (scenario.subscriberRate() == 0) {
            return true;
        }
        long now = site.scheduler.nanoTime();
        double taken = (now - queuedAtNanos) / 1e9 * scenario.subscriberRate();
        queuedAtNanos = now;
        queuedForSubscriber = Math.max(0, queuedForSubscriber - taken);
        if (queuedForSubscriber >= SUBSCRIBER_QUEUE) {
            return false;
        }
        queuedForSubscriber++;
        return true;
    }
}
