package dev.mqttdq.mqtt;

import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the messages of one sender from overtaking its QoS 2 messages. A broker may forward a QoS 2 message only when
 * its PUBREL arrives, so a later message with a lower QoS waits until that PUBREL is sent. Belongs to the connection's
 * I/O thread.
 */
public final class Qos2Order {

    /** The time budget for waiting for QoS 2 messages of other topics. It refills at a quarter of the elapsed time. */
    private static final long MAX_BUDGET_NANOS = Duration.ofSeconds(3).toNanos();

    private static final int BUDGET_DIVISOR = 4;

    /** The latest QoS 2 exchange in flight, by {@link OrderKey}. */
    private final Map<String, PublishExchange> latestByKey = new HashMap<>();

    private @Nullable PublishExchange latest;

    private long budgetNanos = MAX_BUDGET_NANOS;

    /** Null until the budget is first needed. */
    private @Nullable Long updatedAtNanos;

    private boolean usesBudget;

    public void sent(OutboundPublish publish, PublishExchange exchange) {
        latest = exchange;
        latestByKey.put(OrderKey.of(publish.topic()), exchange);
    }

    public void completed(OutboundPublish publish, PublishExchange exchange) {
        latestByKey.remove(OrderKey.of(publish.topic()), exchange);
        if (exchange.equals(latest)) {
            latest = null;
        }
    }

    /** Whether the next message must wait. Ask again after each PUBREL and each completion. */
    public boolean holdsBack(OutboundPublish next, PublishExchange exchange, LongSupplier nanoTime) {
        if (usesBudget) {
            updateBudget(nanoTime.getAsLong());
            usesBudget = false;
        }
        if (latestByKey.isEmpty() || next.qos() == Qos.EXACTLY_ONCE) {
            return false;
        }
        if (awaitsRelease(latestByKey.get(OrderKey.of(next.topic())))) {
            return true;
        }
        return awaitsRelease(latest)
                && switch (exchange.crossTopicWait) {
                    case NEVER -> false;
                    case WITHIN_BUDGET -> useBudget(nanoTime.getAsLong());
                    case ALWAYS -> true;
                };
    }

    private static boolean awaitsRelease(@Nullable PublishExchange earlier) {
        return earlier != null && !earlier.released;
    }

    private boolean useBudget(long nowNanos) {
        updateBudget(nowNanos);
        usesBudget = budgetNanos > 0;
        return usesBudget;
    }

    private void updateBudget(long nowNanos) {
        long elapsed = updatedAtNanos == null ? 0 : nowNanos - updatedAtNanos;
        long waited = usesBudget ? elapsed : 0;
        budgetNanos = Math.min(MAX_BUDGET_NANOS, budgetNanos + elapsed / BUDGET_DIVISOR - waited);
        updatedAtNanos = nowNanos;
    }
}
