package dev.mqttdq.listener.consume;

import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.report.ClientReports;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import java.util.function.Supplier;

/**
 * The part of the listener's shared state that delivers messages to clients.
 *
 * @param loop the listener's thread
 */
public record ConsumerContext(
        QueueSubscriptions subscriptions,
        Supplier<AccessControl> access,
        UnsentBytes unsent,
        ClientReports reports,
        TaskLoop loop,
        Limits limits) {}
