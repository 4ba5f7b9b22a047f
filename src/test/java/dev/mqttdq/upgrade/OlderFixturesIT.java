package dev.mqttdq.upgrade;

import org.junit.jupiter.api.Tag;

/** Opens the data that {@link FixtureIT} leaves out. */
@Tag("upgrades")
class OlderFixturesIT extends FixtureSuite {

    @Override
    boolean opens(String fixture) {
        return !FixtureIT.includes(fixture);
    }
}
