package dev.mqttdq.host;

import com.sun.management.OperatingSystemMXBean;
import dev.mqttdq.config.value.MemoryBudget;
import java.lang.management.ManagementFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/**
 * Warns at startup if the heap leaves too little of the container's memory for the rest of the process. The warning
 * must come in advance, because a process that the kernel kills for lack of memory logs nothing.
 */
@Component
@ConditionalOnProperty(ImageDataDirectory.DEFAULT)
final class MemoryLimitCheck {

    private static final Logger log = LoggerFactory.getLogger(MemoryLimitCheck.class);

    @EventListener(ApplicationReadyEvent.class)
    void check() {
        long limit =
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
        long needed = MemoryBudget.OF_PROCESS.processBytes();
        if (needed > limit) {
            log.warn(
                    "A burst of large messages can take {} MB, but the container has {} MB; raise its memory limit,"
                            + " see docs/reference/limits.md#memory",
                    needed >> 20,
                    limit >> 20);
        }
    }
}
