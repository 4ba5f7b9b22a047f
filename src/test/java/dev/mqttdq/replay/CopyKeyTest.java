package dev.mqttdq.replay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.egress.feed.DeliveryRecord;
import dev.mqttdq.message.Qos;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CopyKeyTest {

    private static final long ARRIVAL = 1_768_471_200_000L;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            +1768471200000          | 0 | V5 | sent, unconfirmed
            +00001768471200000      | 1 | V5 |
            +000001768471200000     | 1 | V4 | acknowledged with MQTT 3.1.1, in which a denial cannot be seen
            +00000001768471200000   | 1 |    |
            +00000000001768471200000 | 2 | V3 | acknowledged with MQTT 3.1, in which a denial cannot be seen
            """)
    void version2HasTheQosAndTheProtocol(
            String key, int qos, @Nullable ProtocolVersion version, @Nullable String doubt) {
        DeliveryRecord how = new DeliveryRecord(Qos.of(qos), version);

        assertThat(CopyKey.encode(ARRIVAL, how)).isEqualTo(key);
        assertThat(CopyKey.parse(key)).isEqualTo(new CopyKey(ARRIVAL, how));
        assertThat(CopyKey.parse(key).doubt()).isEqualTo(doubt);
    }

    @Test
    void version1ClaimsNoConfirmation() {
        CopyKey key = CopyKey.parse("1768471200000");

        assertThat(key.arrivalMillis()).isEqualTo(ARRIVAL);
        assertThat(key.doubt()).isEqualTo("sent; a confirmation was not recorded");
    }

    @Test
    void anEarlierReleaseReadsVersion2AsTheArrivalTime() {
        assertThat(Long.parseLong(CopyKey.encode(ARRIVAL, DeliveryRecord.RECEIPT)))
                .isEqualTo(ARRIVAL);
    }
}
