package dev.mqttdq.upgrade;

import dev.mqttdq.testkit.Releases;
import org.junit.jupiter.api.Tag;

/** Opens the data of all releases before the latest. */
@Tag("upgrades")
class OlderFixturesIT extends FixtureSuite {

    @Override
    boolean opens(String fixture) {
        return !fixture.startsWith(Releases.LATEST);
    }
}
