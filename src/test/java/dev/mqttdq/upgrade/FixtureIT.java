package dev.mqttdq.upgrade;

import dev.mqttdq.testkit.Releases;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens the data of the latest release, and one data directory of each earlier disk format. */
@Tag("ci")
class FixtureIT extends FixtureSuite {

    private static final Set<String> DISK_FORMATS_1_TO_3 =
            Set.of("9966f4f-sigterm.zip", "a2d9aea-sigkill.zip", "423ecbbd-sigkill.zip");

    static boolean includes(String fixture) {
        return fixture.startsWith(Releases.LATEST) || DISK_FORMATS_1_TO_3.contains(fixture);
    }

    @Override
    boolean opens(String fixture) {
        return includes(fixture);
    }

    @Test
    void theLatestReleaseOpensAfterAKill(@TempDir Path directory) throws IOException {
        everyStoredMessageArrivesOnceAndSessionsKeepTheirClientIds(Releases.LATEST + "-sigkill.zip", directory);
    }
}
