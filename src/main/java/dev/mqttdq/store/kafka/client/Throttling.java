package dev.mqttdq.store.kafka.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects whether a Kafka quota delays this instance's clients. The clients reveal that only in their metrics.
 * Thread-safe.
 */
public final class Throttling {
    public static final String WARNING =
            "Kafka throttles this instance because a client quota is exceeded, so messages are"
                    + " stored or read more slowly and source brokers buffer the excess; if this lasts, raise the quota";
    /** The client property that passes this object to its {@link Reporter}. */
    static final String PROPERTY = "mqtt-dq.throttling";

    private static final Logger log = LoggerFactory.getLogger(Throttling.class);
    private static final Duration NOTICEABLE = Duration.ofMillis(100);
    /**
     * How long throttling still counts as active after the last delay. Kafka averages rates over 11 s, so a client at
     * its quota alternates between bursts and delays.
     */
    private static final Duration AFTERMATH = Duration.ofSeconds(12);

    private final LongSupplier nanoTime;
    private final Map<Reporter, KafkaMetric> delays = new ConcurrentHashMap<>();
    private volatile Duration longest = Duration.ZERO;
    private long endsAt;

    Throttling(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Reads the metrics. To be called several times a second, by one thread. */
    public void sample() {
        observe(Duration.ofMillis(delays.values().stream()
                // Without recent responses the value is NaN, which becomes 0.
                .mapToLong(metric -> ((Number) metric.metricValue()).longValue())
                .max()
                .orElse(0)));
    }

    void observe(Duration delay) {
        long now = nanoTime.getAsLong();
        if (delay.compareTo(NOTICEABLE) >= 0) {
            long end = now + delay.plus(AFTERMATH).toNanos();
            if (!isActive()) {
                log.warn("Kafka engine: {}", WARNING);
            }
            if (!isActive() || endsAt - end <= 0) {
                endsAt = end;
            }
            if (delay.compareTo(longest) > 0) {
                longest = delay;
            }
        } else if (isActive() && now - endsAt > 0) {
            longest = Duration.ZERO;
            log.info("Kafka engine: Kafka no longer throttles this instance");
        }
    }

    public boolean isActive() {
        return !longest.isZero();
    }

    /**
     * How much longer a record may take from a producer to a consumer; zero without throttling. The delay counts twice,
     * because the producer and the consumer each wait for it. {@link #AFTERMATH} is added because, after a burst, Kafka
     * answers fetches with no records until the average rate has fallen, and reports only short delays meanwhile.
     */
    public Duration addedLatency() {
        Duration delay = longest;
        return delay.isZero() ? delay : delay.multipliedBy(2).plus(AFTERMATH);
    }

    /** Passes a client's throttle-time metric to the {@link Throttling}. Kafka creates one reporter for each client. */
    public static final class Reporter implements MetricsReporter {
        private static final Set<String> NAMES = Set.of("produce-throttle-time-max", "fetch-throttle-time-max");

        private Map<Reporter, KafkaMetric> delays = new ConcurrentHashMap<>();

        @Override
        public void configure(Map<String, ?> properties) {
            delays = ((Throttling) Objects.requireNonNull(properties.get(PROPERTY))).delays;
        }

        @Override
        public void init(List<KafkaMetric> metrics) {
            metrics.forEach(this::metricChange);
        }

        @Override
        public void metricChange(KafkaMetric metric) {
            if (NAMES.contains(metric.metricName().name())) {
                delays.put(this, metric);
            }
        }

        @Override
        public void metricRemoval(KafkaMetric metric) {
            delays.remove(this, metric);
        }

        @Override
        public void close() {
            delays.remove(this);
        }
    }
}
