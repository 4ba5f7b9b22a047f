package dev.mqttdq.egress;

import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.mqtt.RemoteException.Reason;
import java.time.Duration;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What the connectors of a bridge tell and know of the rest of the service.
 *
 * @param retries how often messages were tried again, by {@link Reason#label}, where it was so
 * @param publishLatency given each message that the remote took, and the time from sending to acknowledgement
 * @param deadLetters where messages go that the remote does not take
 * @param node this instance among several; null where it is alone
 */
public record SendingContext(
        ConcurrentMap<String, Long> retries,
        BiConsumer<BridgeMessage, Duration> publishLatency,
        DeadLetters deadLetters,
        @Nullable String node,
        RemoteLinks links,
        LongAdder bytesSent,
        SendGate gate) {}
