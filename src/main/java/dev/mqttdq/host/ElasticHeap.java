package dev.mqttdq.host;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import javax.management.NotificationEmitter;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Lets a small heap grow during heavy traffic, and shrinks it afterwards. The launcher and the chart keep the heap
 * barely larger than its content. Messages in flight outlive the young generation, so a backlog would otherwise cause
 * a full collection every few megabytes. The maximum heap size does not change. Thread-safe.
 */
@Component
@ConditionalOnBooleanProperty("launcher.elastic-heap")
final class ElasticHeap {

    /**
     * Two full collections within this time make the heap expand. At that rate they take about a tenth of a processor.
     */
    private static final Duration BUSY_INTERVAL = Duration.ofSeconds(2);

    private static final Duration QUIET_PERIOD = Duration.ofMinutes(1);

    private static final FreeRatios EXPANDED = new FreeRatios(65, 80);

    private final LongSupplier nanoTime;
    private final Consumer<Boolean> resize;
    private long lastCollection;
    private boolean expanded;

    @Autowired
    ElasticHeap(LongSupplier nanoTime) {
        this(nanoTime, FreeRatios.ofJvm()::apply);
    }

    /** @param resize receives true to expand the heap, and false to shrink it */
    ElasticHeap(LongSupplier nanoTime, Consumer<Boolean> resize) {
        this.nanoTime = nanoTime;
        this.resize = resize;
        lastCollection = nanoTime.getAsLong() - BUSY_INTERVAL.toNanos();
    }

    /**
     * Begins to watch the full collections. That waits until the application is ready, because those during startup say
     * nothing about the traffic.
     */
    @EventListener(ApplicationReadyEvent.class)
    void start() {
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            if (collector.getName().equals("MarkSweepCompact") && collector instanceof NotificationEmitter emitter) {
                emitter.addNotificationListener((notification, handback) -> fullCollectionEnded(), null, null);
            }
        }
    }

    synchronized void fullCollectionEnded() {
        long now = nanoTime.getAsLong();
        if (!expanded && now - lastCollection < BUSY_INTERVAL.toNanos()) {
            expanded = true;
            resize.accept(true);
        }
        lastCollection = now;
    }

    @Scheduled(fixedDelay = 10_000)
    synchronized void shrinkIfQuiet() {
        if (expanded && nanoTime.getAsLong() - lastCollection >= QUIET_PERIOD.toNanos()) {
            expanded = false;
            resize.accept(false);
        }
    }

    /**
     * The minimum and maximum free space, in percent of the heap, that the JVM keeps after a full collection by
     * resizing the heap.
     */
    record FreeRatios(int min, int max) {

        private static final String MIN = "MinHeapFreeRatio";
        private static final String MAX = "MaxHeapFreeRatio";

        static FreeRatios ofJvm() {
            return new FreeRatios(
                    Integer.parseInt(jvm().getVMOption(MIN).getValue()),
                    Integer.parseInt(jvm().getVMOption(MAX).getValue()));
        }

        /**
         * Expands the heap, or restores these ratios. The order of the two settings matters, because the JVM rejects a
         * minimum above the maximum.
         */
        void apply(boolean expand) {
            if (expand) {
                jvm().setVMOption(MAX, Integer.toString(Math.max(max, EXPANDED.max)));
                jvm().setVMOption(MIN, Integer.toString(Math.max(min, EXPANDED.min)));
            } else {
                jvm().setVMOption(MIN, Integer.toString(min));
                jvm().setVMOption(MAX, Integer.toString(max));
                System.gc();
            }
        }

        private static HotSpotDiagnosticMXBean jvm() {
            return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        }
    }
}
