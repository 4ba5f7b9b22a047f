package dev.mqttdq.api.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.validation.AccountFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.security.core.GrantedAuthority;

class PersonalAccountsTest {

    /** In the notation of {@code htpasswd -B}. */
    private static final String HASH = "$2y$05$" + "a".repeat(53);

    private static final String OTHER_HASH = "$2y$05$" + "b".repeat(53);

    @TempDir
    Path directory;

    private long now;

    private void write(String file, String... lines) throws IOException {
        Files.write(directory.resolve(file), List.of(lines));
    }

    private AccountFiles files(String operatorFile) {
        return AccountFiles.of(new MockEnvironment()
                .withProperty("spring.security.user.name", "admin")
                .withProperty("mqtt-dq.viewer.username", "guest")
                .withProperty("mqtt-dq.viewer.password", "only looking")
                .withProperty("mqtt-dq.operator.password-file", operatorFile)
                .withProperty("mqtt-dq.viewer.password-file", directory + "/viewers"));
    }

    private AccountFiles files() {
        return files(directory + "/operators");
    }

    private PersonalAccounts open(AccountFiles files) {
        return new PersonalAccounts(files, List.of(SecurityConfiguration.VIEWER), () -> now);
    }

    private void pollFor(int seconds, PersonalAccounts accounts) {
        for (int i = 0; i <= seconds; i++) {
            accounts.poll();
            now += Duration.ofSeconds(1).toNanos();
        }
    }

    @Test
    void aNameInBothFilesIsLockedOut() throws IOException {
        write("operators", "alice:" + HASH, "bob:" + HASH);
        write("viewers", "alice:" + OTHER_HASH);

        PersonalAccounts accounts = open(files());

        assertThat(accounts.find("alice")).isEmpty();
        assertThat(accounts.find("bob").orElseThrow().getAuthorities())
                .extracting(GrantedAuthority::getAuthority)
                .containsExactly("ROLE_OPERATOR");
        assertThat(accounts.warnings()).singleElement().asString().contains("both list alice", "locked out");
    }

    @Test
    void theLossOfTheViewersFileMakesNobodyAnOperator() throws IOException {
        write("operators", "alice:" + HASH);
        write("viewers", "alice:" + HASH);
        PersonalAccounts accounts = open(files());

        Files.delete(directory.resolve("viewers"));

        for (int second = 0; second < 60; second++) {
            pollFor(1, accounts);
            assertThat(accounts.find("alice")).isEmpty();
        }
    }

    @Test
    void theLockOutEndsWhenTheOperatorLineChanges() throws IOException {
        write("operators", "alice:" + HASH);
        write("viewers", "alice:" + HASH, "carol:" + HASH);
        PersonalAccounts accounts = open(files());

        write("viewers", "carol:" + HASH);
        pollFor(2, accounts);

        assertThat(accounts.find("alice")).isEmpty();
        assertThat(accounts.warnings()).singleElement().asString().contains("locked out");

        write("operators", "alice:" + OTHER_HASH);
        pollFor(2, accounts);

        assertThat(accounts.warnings()).isEmpty();
        assertThat(accounts.find("alice").orElseThrow().getPassword()).endsWith(OTHER_HASH);
    }

    @Test
    void theNamesOfBuiltInAccountsGetAWarning() throws IOException {
        write("operators", "guest:" + HASH);
        write("viewers", "Admin:" + HASH);

        assertThat(open(files()).warnings())
                .hasSize(2)
                .anyMatch(warning -> warning.matches(".*operators.* built-in account guest.*"))
                .anyMatch(warning -> warning.matches(".*viewers.* built-in account Admin.*"));
    }

    @Test
    void aBadLineLocksOutOnlyItsAccount() throws IOException {
        write("operators", "alice:" + HASH, "bob:" + OTHER_HASH.substring(0, 40));
        write("viewers", "carol:" + HASH);

        PersonalAccounts accounts = open(files());

        assertThat(List.of("alice", "bob", "carol"))
                .filteredOn(name -> accounts.find(name).isPresent())
                .containsExactly("alice", "carol");
    }

    @Test
    void theStatusAndCheckNameTheFileAndTheLineButNoHash() throws IOException {
        write("operators", "alice:" + HASH, "bob:" + OTHER_HASH.substring(0, 40));

        List<String> warnings = open(files()).warnings();

        assertThat(warnings).isEqualTo(files().check()).hasSize(2);
        assertThat(warnings.get(0)).contains(directory + "/operators", "line 2").doesNotContain("$2y", "bbb");
        assertThat(warnings.get(1)).contains(directory + "/viewers", "does not exist");
    }

    @Test
    void aFileThatAppearsLaterIsRead() throws IOException {
        write("viewers", "carol:" + HASH);
        PersonalAccounts accounts = open(files());

        write("operators", "alice:" + HASH);
        pollFor(2, accounts);

        assertThat(accounts.find("alice")).isPresent();
        assertThat(accounts.warnings()).isEmpty();
    }

    @Test
    void contentInPlaceOfAPathIsNotShown() throws IOException {
        write("viewers", "carol:" + HASH);

        assertThat(open(files("alice:" + HASH)).warnings())
                .singleElement()
                .asString()
                .contains("mqtt-dq.operator.password-file cannot be read")
                .doesNotContain("$2y");
    }

    @Test
    void anInvalidPathLocksOutOnlyItsAccounts() throws IOException {
        write("viewers", "carol:" + HASH);

        PersonalAccounts accounts = open(files("a\0b"));

        assertThat(accounts.find("carol")).isPresent();
        assertThat(accounts.warnings()).singleElement().asString().contains("is not a valid path");
    }
}
