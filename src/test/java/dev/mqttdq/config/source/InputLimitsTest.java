package dev.mqttdq.config.source;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.value.MemoryBudget;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InputLimitsTest {

    private static final MemoryBudget SMALL = new MemoryBudget(128 << 20);
    private static final String HASH = "\"{bcrypt}$2a$10$" + "x".repeat(53) + "\"";

    private static String lines(int count, String format) {
        return IntStream.range(0, count).mapToObj(format::formatted).collect(Collectors.joining("\n"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r", "a ", "{},", "[", "- a\n", "# a comment of this length\n\n"})
    void fourMegabytesOfSmallTokensAreRefused(String token) {
        assertThat(InputLimits.problem(token.repeat((4 << 20) / token.length()), SMALL))
                .get()
                .asString()
                .contains("is too large", "128 MB", "the limit is", "password_file");
    }

    @Test
    void aKeyWithManyDotsIsRefused() {
        assertThat(InputLimits.problem("a.".repeat(200_000) + "a = 1", SMALL))
                .get()
                .asString()
                .contains("1000 dots");
    }

    @ParameterizedTest
    @ValueSource(strings = {"listener.users.u%d = x", "listener { users { u%d = x } }"})
    void manyKeysThatStartAlikeAreRefused(String line) {
        assertThat(InputLimits.problem(lines(20_000, line), SMALL))
                .get()
                .asString()
                .contains("write them in one block");
        assertThat(InputLimits.problem(lines(InputLimits.MAX_REPEATED_KEYS, line), SMALL))
                .isEmpty();
    }

    @Test
    void largeOrdinaryFilesAreAccepted() {
        assertThat(InputLimits.problem("listener.users {\n" + lines(20_000, "u%d = " + HASH) + "}", SMALL))
                .isEmpty();
        assertThat(InputLimits.problem("bridges {\n" + lines(6_000, "b%d { queue.max_age = 1d }") + "}", SMALL))
                .isEmpty();
    }
}
