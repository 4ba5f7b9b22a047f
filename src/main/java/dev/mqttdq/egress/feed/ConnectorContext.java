package dev.mqttdq.egress.feed;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.flow.DrainPace;
import dev.mqttdq.egress.retry.HangUpEvidence;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.ArrivalField;
import dev.mqttdq.message.Hops;
import dev.mqttdq.message.SiteTag;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.store.StoredMessage;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.MessageChannel;

/** The objects that the connectors of one bridge share. */
public record ConnectorContext(
        ClientRuntime runtime,
        MessageChannel outbound,
        SendingContext sending,
        ConnectionLog connections,
        RepeatedWarning drops,
        RepeatedWarning refusals,
        HangUpEvidence hangUps,
        AtomicReference<RateLimit> rate,
        DrainPace pace) {

    /** When a message first reached the bridge, by the system clock. A resend or a restart does not change it. */
    public long arrivalMillis(StoredMessage stored) {
        return AgeClock.originalTime(runtime.messageClock(), stored.firstArrivalMillis());
    }

    /** The time since a message first reached the bridge, which for a replayed one is before it was stored. */
    public long ageMillis(StoredMessage stored) {
        InstantSource clock = runtime.messageClock();
        return clock.millis() - AgeClock.corrected(clock, stored.firstArrivalMillis());
    }

    /** A message of the feed as it is forwarded, before the remote's limits apply. */
    public ApplicationMessage forwarded(PartitionFeed feed, StoredMessage stored, BridgeSettings settings) {
        ApplicationMessage message = withRemoteResponseTopic(stored.message().correctedBy(runtime.messageClock()));
        ArrivalField field = settings.arrival();
        if (field != null) {
            byte[] payload = field.addTo(message.payload(), message.firstArrivalMillis(arrivalMillis(stored)));
            feed.recordArrivalField(stored, payload != null);
            message = payload == null ? message : message.withPayload(payload);
        }
        if (settings.arrivalProperty()) {
            message = message.withArrivalProperty(Instant.ofEpochMilli(arrivalMillis(stored)));
        }
        String site = settings.site();
        if (site == null) {
            return message;
        }
        String topic = settings.remoteTopic(message.topic());
        return message.withProperties(Hops.through(site, run(), topic, message.properties(), message.payload()));
    }

    private ApplicationMessage withRemoteResponseTopic(ApplicationMessage message) {
        String written = message.properties().responseTopic();
        if (written == null) {
            return message;
        }
        String atRemote = sending.responseTopics().apply(written);
        return message.withProperties(Hops.withResponseTopic(atRemote, message.properties(), message.payload()));
    }

    /**
     * Identifies this process in the site tag of forwarded messages, which reveals two sites with the same name. Null
     * in a cluster and with Kafka, where several instances rightly share a site.
     */
    private SiteTag.@Nullable Run run() {
        return sending.node() == null && Lease.PERMANENT.equals(runtime.lease())
                ? new SiteTag.Run(
                        runtime.network().runId(),
                        sending.systemClock().instant().getEpochSecond())
                : null;
    }
}
