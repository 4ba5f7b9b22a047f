package dev.mqttdq.egress.deadletter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.testkit.MemoryQueue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DeadLettersTest {

    @Test
    void keepsTheOrderOfDeadLettersWhileThePartitionOpens() {
        MemoryQueue queue = new MemoryQueue();
        CompletableFuture<PartitionQueue> opening = new CompletableFuture<>();
        DeadLetters letters = new DeadLetters(false, 1_000, false, (settings, drops) -> opening);

        for (String topic : new String[] {"a", "b", "c"}) {
            ApplicationMessage message =
                    new ApplicationMessage(topic, new byte[0], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE);
            letters.keep(new DeadLetter(message, DropReason.HUNG_UP, 1, "", 0), () -> {});
        }
        opening.complete(queue);

        assertThat(queue.messages()).extracting(ApplicationMessage::topic).containsExactly("a", "b", "c");
    }
}
