package dev.mqttdq.ingress;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.message.Hops;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.SiteTag;
import dev.mqttdq.mqtt.client.ClientRuntime;
import java.time.Duration;
import java.util.Set;

/**
 * Decides whether a message is an <i>echo</i>: one that this site has forwarded and that has come back. It examines the
 * messages that carry this site's {@link SiteTag} and still have the tagged content. Such a message on another topic is
 * either an echo whose topic a broker has rewritten, or a reply with the payload of its request. It counts as a reply
 * only with evidence, because a forwarded echo can loop. Thread-safe.
 */
public final class Echoes {

    private static final int MAX_REMEMBERED = 4_096;
    /**
     * A tag whose time is further in the future than this is no sign of another instance, because it may come from an
     * earlier run with a wrong clock.
     */
    private static final long MAX_CLOCK_LEAD_SECONDS = Duration.ofMinutes(5).toSeconds();

    private final ClientRuntime runtime;
    private final SourceMonitor monitor;
    private final long startNanos;
    /**
     * The tags that have come back on their own topic, oldest first. The broker has evidently not rewritten that topic.
     */
    private final Set<SiteTag> returned = BoundedMap.newSet(MAX_REMEMBERED);

    public Echoes(ClientRuntime runtime, SourceMonitor monitor) {
        this.runtime = runtime;
        this.monitor = monitor;
        startNanos = runtime.loop().nanoTime();
    }

    /** Returns whether to skip a message that carries this site's tag, and counts it if so. */
    public synchronized boolean skips(String site, String topic, MessageProperties properties) {
        SiteTag tag = Hops.tagOf(site, properties);
        if (tag != null) {
            if (tag.isForTopic(topic)) {
                returned.add(tag);
            } else if (returned.contains(tag) || topic.equals(properties.responseTopic())) {
                return false;
            } else {
                monitor.echoOnOtherTopic(topic);
            }
            if (tag.run() != null && isOfAnotherInstance(tag.run())) {
                monitor.siteConflict(site, topic);
            }
        }
        monitor.countEcho();
        return true;
    }

    /**
     * Whether another running instance has added the tag. An earlier run of this instance has another ID too, so the
     * tag must also be from after this one started.
     */
    private boolean isOfAnotherInstance(SiteTag.Run run) {
        if (run.id() == runtime.network().runId()) {
            return false;
        }
        // Compute the start from the present time and the uptime, so that it follows a correction of the clock.
        Duration uptime = Duration.ofNanos(runtime.loop().nanoTime() - startNanos);
        long started = runtime.systemClock().instant().minus(uptime).getEpochSecond();
        return run.epochSecond() > started
                && run.epochSecond() - started <= uptime.toSeconds() + MAX_CLOCK_LEAD_SECONDS;
    }
}
