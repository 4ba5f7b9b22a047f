package dev.mqttdq.egress.retry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.store.DropReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.integration.handler.AbstractReplyProducingMessageHandler;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.GenericMessage;

class RetryAdviceTest {

    @ParameterizedTest
    @CsvSource({
        ",0,-1,settle",
        "REJECTED,135,-1,retry",
        "REJECTED,135,3,retry",
        "REJECTED,135,2,retries_exhausted",
        "REJECTED,135,0,retries_exhausted",
        "REJECTED,149,-1,packet_too_large",
        "INTERRUPTED,0,0,requeue false",
        "INTERRUPTED_ALONE,0,-1,requeue true",
        "INTERRUPTED_ALONE,0,2,retries_exhausted",
        "POISON,0,-1,hung_up"
    })
    void appliesThePolicyToAResultThatArrivesLater(
            PublishFailure.@Nullable Kind kind, int code, int maxAttempts, String action) {
        SecondAttempt attempt = new SecondAttempt(maxAttempts);
        send(() -> {}, attempt);
        assertThat(attempt.actions).isEmpty();

        attempt.complete(kind == null ? null : new PublishFailure(kind, RemoteException.disconnected(code)));
        assertThat(attempt.actions).containsExactly(action);
    }

    @Test
    void retriesTheBatchIfTheHandlerThrows() {
        SecondAttempt one = new SecondAttempt(-1);
        SecondAttempt two = new SecondAttempt(-1);
        send(
                () -> {
                    throw new IllegalStateException("broken");
                },
                one,
                two);
        assertThat(one.actions).containsExactly("retry").isEqualTo(two.actions);
    }

    private static void send(Runnable publish, PublishAttempt... attempts) {
        AbstractReplyProducingMessageHandler handler = new AbstractReplyProducingMessageHandler() {
            @Override
            protected @Nullable Object handleRequestMessage(Message<?> message) {
                publish.run();
                return null;
            }
        };
        handler.setBeanFactory(new DefaultListableBeanFactory());
        handler.setAdviceChain(List.of(new RetryAdvice()));
        handler.afterPropertiesSet();
        handler.handleMessage(new GenericMessage<PublishAttempt.Batch>(() -> List.of(attempts)));
    }

    private static final class SecondAttempt implements PublishAttempt {
        private final List<String> actions = new ArrayList<>();
        private final int maxAttempts;
        private BiConsumer<PublishAttempt, @Nullable PublishFailure> observer = (attempt, failure) -> {};

        SecondAttempt(int maxAttempts) {
            this.maxAttempts = maxAttempts;
        }

        @Override
        public void onResult(BiConsumer<PublishAttempt, @Nullable PublishFailure> observer) {
            this.observer = observer;
        }

        @Override
        public void complete(@Nullable PublishFailure failure) {
            observer.accept(this, failure);
        }

        @Override
        public int number() {
            return 2;
        }

        @Override
        public RetryPolicy policy() {
            return new RetryPolicy(maxAttempts, new BackOff(new Random(1)));
        }

        @Override
        public void settle() {
            actions.add("settle");
        }

        @Override
        public void retryAfter(Duration delay, RemoteException cause) {
            assertThat(delay).isBetween(Duration.ofMillis(1_500), Duration.ofSeconds(2));
            actions.add("retry");
        }

        @Override
        public void requeue(boolean countsAsAttempt) {
            actions.add("requeue " + countsAsAttempt);
        }

        @Override
        public void deadLetter(DropReason reason, RemoteException cause) {
            actions.add(reason.label());
        }
    }
}
