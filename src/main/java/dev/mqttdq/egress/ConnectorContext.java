package dev.mqttdq.egress;

import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.mqtt.ConnectionLog;
import dev.mqttdq.mqtt.SessionRuntime;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.messaging.MessageChannel;

/**
 * The objects that the connectors of one bridge share.
 *
 * @param lastAccepted when the most recent acknowledged message was sent
 */
record ConnectorContext(
        SessionRuntime runtime,
        MessageChannel outbound,
        SendingContext sending,
        ConnectionLog connections,
        RepeatedWarning drops,
        RepeatedWarning refusals,
        AtomicLong lastAccepted) {}
