package dev.mqttdq.egress.feed;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.retry.HangUpEvidence;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Hops;
import dev.mqttdq.message.SiteTag;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.StoredMessage;
import java.time.Instant;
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
        AtomicReference<RateLimit> rate) {

    /** When a message first reached the bridge, by the system clock. */
    public long arrivalMillis(StoredMessage stored) {
        return AgeClock.presumed(runtime.messageClock(), Append.originalArrival(stored))
                + sending.systemClock().millis()
                - runtime.messageClock().millis();
    }

    /** The message as it is forwarded, before the remote's limits apply. */
    public ApplicationMessage forwarded(StoredMessage stored, BridgeSettings settings) {
        ApplicationMessage corrected = stored.message().correctedBy(runtime.messageClock());
        ApplicationMessage message = settings.arrivalProperty()
                ? corrected.withArrivalProperty(Instant.ofEpochMilli(arrivalMillis(stored)))
                : corrected;
        String site = settings.site();
        return site == null
                ? message
                : new ApplicationMessage(
                        message.topic(),
                        message.payload(),
                        message.qos(),
                        message.retain(),
                        message.arrivedAtMillis(),
                        Hops.through(
                                site,
                                run(),
                                settings.remoteTopic(message.topic()),
                                message.properties(),
                                message.payload()));
    }

    /** Null in a cluster and with Kafka, where several instances rightly share a site. */
    private SiteTag.@Nullable Run run() {
        return sending.node() == null && Lease.PERMANENT.equals(runtime.lease())
                ? new SiteTag.Run(
                        runtime.network().runId(),
                        sending.systemClock().instant().getEpochSecond())
                : null;
    }
}
