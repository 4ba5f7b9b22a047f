package dev.mqttdq.message;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ApplicationMessageTest {

    private static final String LONG = "x".repeat(10_000);
    private static final byte[] NO_BYTES = {};

    @Test
    void weightIncludesEveryVariableLengthField() {
        assertThat(weight(new byte[10_000], "t", MessageProperties.NONE)).isGreaterThan(10_000);
        assertThat(weight(NO_BYTES, LONG, MessageProperties.NONE)).isGreaterThan(10_000);
        assertThat(weight(properties(LONG, null, NO_BYTES))).isGreaterThan(10_000);
        assertThat(weight(properties(null, LONG, NO_BYTES))).isGreaterThan(10_000);
        assertThat(weight(properties(null, null, new byte[10_000]))).isGreaterThan(10_000);
        assertThat(weight(users(List.of(new UserProperty(LONG, ""))))).isGreaterThan(10_000);
        assertThat(weight(users(List.of(new UserProperty("", LONG))))).isGreaterThan(10_000);
        assertThat(weight(users(Collections.nCopies(1_000, new UserProperty("", "")))))
                .isGreaterThan(100_000);
    }

    @Test
    void weightDoesNotOverflow() {
        assertThat(weight(users(Collections.nCopies(200_000, new UserProperty(LONG, "")))))
                .isEqualTo(Integer.MAX_VALUE);
    }

    @Test
    void isDelayedOnlyByAValidDelayInWholeSeconds() {
        assertThat(delayed("7").heldUntilMillis()).isEqualTo(8_000);
        for (String nothing : new String[] {"", "-1", "1.5", "soon", "9999999999"}) {
            assertThat(delayed(nothing).heldUntilMillis()).isEqualTo(1_000);
        }
    }

    @Test
    void rearrivalKeepsTheRemainingExpiryAndRemovesTheDelay() {
        ApplicationMessage message = delayed("7");

        ApplicationMessage again = message.arrivingAt(21_000);

        assertThat(again.arrivedAtMillis()).isEqualTo(21_000);
        assertThat(again.heldUntilMillis()).isEqualTo(21_000);
        assertThat(again.properties().messageExpiry()).isEqualTo(40);
        assertThat(again.properties().userProperties()).containsExactly(new UserProperty("a", "b"));
        assertThat(message.arrivingAt(61_000)).isEqualTo(message);
    }

    private static ApplicationMessage delayed(String seconds) {
        MessageProperties properties =
                users(List.of(new UserProperty("a", "b"), new UserProperty(ApplicationMessage.DELAY, seconds)));
        return new ApplicationMessage("t", NO_BYTES, Qos.AT_LEAST_ONCE, false, 1_000, properties.withMessageExpiry(60));
    }

    private static int weight(MessageProperties properties) {
        return weight(NO_BYTES, "t", properties);
    }

    private static int weight(byte[] payload, String topic, MessageProperties properties) {
        return new ApplicationMessage(topic, payload, Qos.AT_LEAST_ONCE, false, 0, properties).weight();
    }

    private static MessageProperties properties(
            @Nullable String contentType, @Nullable String responseTopic, byte[] correlationData) {
        return new MessageProperties(null, null, contentType, responseTopic, correlationData, List.of());
    }

    private static MessageProperties users(List<UserProperty> properties) {
        return new MessageProperties(null, null, null, null, NO_BYTES, properties);
    }
}
