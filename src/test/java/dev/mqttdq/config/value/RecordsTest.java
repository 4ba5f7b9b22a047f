package dev.mqttdq.config.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.api.Test;

class RecordsTest {

    private record Address(String host, int port) {}

    private static final Address ORIGINAL = new Address("broker", 1883);

    @Test
    void aCopyReplacesOnlyTheNamedComponents() {
        assertThat(Records.copy(Address.class, ORIGINAL, Map.of("port", 8883))).isEqualTo(new Address("broker", 8883));
    }

    @Test
    void aCopyRefusesAnUnknownComponent() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Records.copy(Address.class, ORIGINAL, Map.of("port", 8883, "hostname", "other")))
                .withMessageContaining("Address has no component hostname");
    }
}
