package dev.mqttdq.login;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.PasswordFile;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

class PasswordFileUsersTest {

    private static final String BCRYPT = "$2y$05$" + "a".repeat(53);
    private static final String MOSQUITTO_2_0 = "$7$101$" + "s".repeat(16) + "$" + "h".repeat(86) + "==";
    private static final String MOSQUITTO_2_1 = "$7$1000$" + "s".repeat(86) + "==$" + "h".repeat(86) + "==";
    private static final String A = "a:" + BCRYPT + "\n";
    private static final String B = "b:" + MOSQUITTO_2_0 + "\n";
    private static final String C = "c:" + MOSQUITTO_2_1 + "\n";

    private Path file;
    private PasswordFileUsers users;
    private long now;

    @BeforeEach
    void start(@TempDir Path directory) {
        file = WholeFile.write(directory.resolve("passwords"), A + B + C);
        users = new PasswordFileUsers(file, "c"::equals, () -> now);
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n", "\r", " \t\n\n", ":a comment\n# another\n"})
    void readsWhatEditorsSave(String lineEnd) {
        write("\uFEFF" + (A + B + C).strip().replace("\n", lineEnd), 12);

        assertThat(Stream.of("a", "b", "c").map(users::hash).map(Secret::value))
                .containsExactly("{bcrypt}" + BCRYPT, MOSQUITTO_2_0, MOSQUITTO_2_1);
        assertThat(users.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "b:hunter2, has no supported hash",
        "b:$argon2id$v=19$hunter2, has no supported hash",
        "b:{noop}hunter2, has no supported hash",
        "b:, has no supported hash",
        "b hunter2, must have the form",
        ":hunter2, must have the form"
    })
    void aBadLineLocksOutOnlyItsUser(String line, String cause) {
        write((A + line + "\n" + C).replace("\n", "\r\n"), 3);

        assertThat(present()).containsExactly("a", "c");
        assertThat(users.warnings())
                .singleElement()
                .asString()
                .contains("line 2 " + cause)
                .doesNotContain("hunter2");
    }

    @Test
    void onlyManyBadLinesDegradeTheStatus() {
        write(A + B + "c:x\n", 3);
        assertThat(users.locksOutMany()).isFalse();

        write(A + "b:x\nc:x\n", 3);
        assertThat(users.locksOutMany()).isTrue();
    }

    @Test
    void twoHashesForOneNameAreBothRefused() {
        write(A + A + B + C + "b:" + BCRYPT, 3);

        assertThat(present()).containsExactly("a", "c");
        assertThat(users.warnings()).singleElement().asString().contains("line 5 repeats");
    }

    @Test
    void aSlowRewriteNeverChangesAUser() {
        String whole = A + B + C;
        Random random = new Random(1);
        for (int round = 0; round < 20; round++) {
            for (int length = 0; length < whole.length(); length += 15 + random.nextInt(100)) {
                write(whole.substring(0, length), 2);
                assertThat(present()).hasSize(3);
                assertThat(users.hash("c")).isEqualTo(new Secret(MOSQUITTO_2_1));
                assertThat(users.warnings()).isEmpty();
            }
            write(whole, 1);
        }
    }

    @Test
    void anEmptyFileLocksOutOnlyIfItStaysEmpty() {
        write("", 10);
        assertThat(present()).hasSize(3);

        poll(1);
        assertThat(present()).isEmpty();
        assertThat(users.warnings()).singleElement().asString().contains("has no users");
    }

    @Test
    void aMissingFileLocksOutUntilItReturns() throws IOException {
        Files.delete(file);
        poll(10);
        assertThat(present()).hasSize(3);
        poll(1);
        assertThat(present()).isEmpty();
        assertThat(users.warnings()).singleElement().asString().contains("does not exist");

        write(A, 3);
        assertThat(present()).containsExactly("a");
        assertThat(users.warnings()).isEmpty();
    }

    @Test
    void aFileThatKeepsChangingStillAddsAndRemoves() {
        for (int second = 0; second <= 60; second++) {
            write(A + C + "new" + second + ":" + BCRYPT, 1);
            assertThat(users.hash("new" + second)).isNotNull();
        }

        assertThat(present()).containsExactly("a", "c");
    }

    @Test
    void boundsUsersLinesAndWarnings() throws IOException {
        PasswordFile limited = PasswordFile.read(PasswordFile.KEY, file, Map.of(), 2);
        assertThat(limited.hashes()).containsOnlyKeys("a", "b");
        assertThat(limited.warnings()).singleElement().asString().contains("from line 3 on", "-Xmx");

        write(("x".repeat(5_000) + "\n").repeat(100) + A + B + C, 12);
        assertThat(present()).hasSize(3);
        assertThat(users.warnings()).hasSize(6).last().asString().contains("100 bad lines");
    }

    @Test
    void namesAWrongEncoding() throws IOException {
        Files.writeString(file, A, StandardCharsets.UTF_16);
        poll(12);

        assertThat(users.warnings()).first().asString().contains("line 1 is not UTF-8");
    }

    private List<String> present() {
        return Stream.of("a", "b", "c").filter(name -> users.hash(name) != null).toList();
    }

    private void write(String content, int polls) {
        WholeFile.write(file, content);
        poll(polls);
    }

    private void poll(int times) {
        for (int i = 0; i < times; i++) {
            now += PasswordFileUsers.POLL_INTERVAL.toNanos();
            users.poll();
        }
    }

    @Test
    void aFileThatIsAlwaysCaughtInARewriteRemovesNobody() {
        for (int second = 0; second < 100; second++) {
            write("#".repeat(second), 1);
        }

        assertThat(present()).hasSize(3);
        assertThat(users.warnings()).singleElement().asString().contains("keeps changing", "can still log in");
        write(A + B + C, 1);
        assertThat(users.warnings()).isEmpty();
    }

    @Test
    void oneUserIsRevokedAmongPartialReadsAndManyAtTheNextPause() {
        String fleet = IntStream.range(0, 50).mapToObj(i -> i + B).collect(Collectors.joining());
        write(A + B + fleet + C, 1);
        for (int second = 0; second <= 60; second++) {
            write(second % 3 == 1 ? A + fleet + C : A + "#".repeat(second), 1);
        }
        assertThat(present()).containsExactly("a", "c");

        for (int second = 0; second < 100; second++) {
            write(A + "\n".repeat(second), 1);
        }
        assertThat(present()).containsExactly("a", "c");
        poll(2);
        assertThat(present()).containsExactly("a");
    }

    @Test
    void namesTheRemedyForPlainTextPasswords() {
        write("a:hunter2\nb:hunter2\n", 12);
        assertThat(users.warnings()).anyMatch(warning -> warning.contains("mosquitto_passwd -U"));

        // That option would hash the hashes too.
        write(A + "b:hunter2\n", 12);
        assertThat(users.warnings()).isNotEmpty().noneMatch(warning -> warning.contains("-U"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @ExtendWith(OutputCaptureExtension.class)
    void logsThatARevokedUserStaysInTheConfiguration(boolean removed, CapturedOutput output) {
        write(removed ? A : A + "c:" + BCRYPT, 12);

        assertThat(output).contains("but c can still log in through listener.users");
    }
}
