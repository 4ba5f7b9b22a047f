package dev.mqttdq.upgrade;

import dev.mqttdq.testkit.Releases;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens the data of the latest release. */
@Tag("ci")
class FixtureIT extends FixtureSuite {

    @Override
    boolean opens(String fixture) {
        return fixture.startsWith(Releases.LATEST);
    }

    @Test
    void theLatestReleaseOpensAfterAKill(@TempDir Path directory) throws IOException {
        everyStoredMessageArrivesOnceAndSessionsKeepTheirClientIds(Releases.LATEST + "-sigkill.zip", directory);
    }
}
