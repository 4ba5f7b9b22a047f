package dev.mqttdq.config.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccessChangesTest {

    private static final String PEER = "ssl { certfile = c, keyfile = k, cacertfile = ca, verify = verify_peer }, ";
    private static final String ALLOW = "{ allow = true, publish = true, topics = [\"d/${username}\"] }";
    private static final String JOBS = "{ allow = true, username = worker, topics = [\"$queue/jobs\"] }";
    private static final String LOCK_OUT = "{ allow = false, username = pump-3, publish = true, topics = [\"#\"] }";

    @TempDir
    Path directory;

    @Test
    void namesReturningUsersAndReplacedPasswords() throws IOException {
        assertThat(between(
                        "users { same = \"{noop}1\", rotated = \"{noop}new\", gone = \"{noop}1\" }",
                        "users { same = \"{noop}1\", rotated = \"{noop}old\", revoked = \"{noop}1\" }"))
                .isEqualTo(new AccessChanges(
                        List.of("revoked"),
                        List.of("rotated"),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of("The user gone loses its password, and is disconnected")));
    }

    @Test
    void namesAUserWhoseLockOutIsRemovedOrDefeated() throws IOException {
        String lockedOut = PEER + "rules = [" + LOCK_OUT + "," + ALLOW + "]";
        String open = PEER + "rules = [" + ALLOW + "]";

        assertThat(between(lockedOut, open).permissionsWidened()).containsExactly("pump-3");
        assertThat(between(lockedOut, PEER + "rules = [" + ALLOW + "," + LOCK_OUT + "]")
                        .permissionsWidened())
                .containsExactly("pump-3");
        assertThat(between(open, lockedOut).permissionsWidened()).isEmpty();
    }

    @Test
    void saysWhatARuleWithoutAUserOpens() throws IOException {
        AccessChanges changes =
                between(PEER + "rules = [" + JOBS + "]", PEER + "rules = [{ allow = true, topics = [\"$queue/#\"] }]");

        assertThat(changes.gained()).containsExactly("Every user may now consume $queue/#");
        assertThat(changes.lost()).isEmpty();
    }

    @Test
    void saysWhomATypoOrADenyRuleLocksOut() throws IOException {
        String rules = PEER + "rules = [" + JOBS + "]";

        assertThat(between(rules, rules.replace("jobs", "jbos")).lost())
                .containsExactly("The user worker may no longer consume $queue/jobs; its consumers are disconnected");
        assertThat(between(PEER + "rules = [" + ALLOW + "]", PEER + "rules = [" + LOCK_OUT + "," + ALLOW + "]")
                        .lost())
                .containsExactly("The user pump-3 may no longer publish to #; such messages are refused");
    }

    @Test
    void reportsTheChangesThatNameNoUser() throws IOException {
        assertThat(between(PEER + "ssl.crlfile = l", PEER + "allow_anonymous = true")
                        .notices())
                .satisfiesExactly(
                        notice -> assertThat(notice).contains("anonymous"),
                        notice -> assertThat(notice).contains("revoked devices"));
    }

    private AccessChanges between(String before, String after) throws IOException {
        return AccessChanges.between(load(before), load(after));
    }

    private Listener load(String settings) throws IOException {
        Path file = Files.writeString(directory.resolve("a.conf"), "listener { " + settings + " }");
        return ConfigurationLoader.ofFile(file, null, name -> null).queues().listener();
    }
}
