package dev.mqttdq.ingress.session.stored;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.ingress.session.stored.SessionEntry.Filter;
import dev.mqttdq.message.Qos;
import java.util.List;
import org.junit.jupiter.api.Test;

class SessionEntryTest {

    private static final String TEXT = "broker:1883\nup\n1 a/#\n? $share/g/b c";
    private static final SessionEntry ENTRY = new SessionEntry(
            "broker:1883", "up", List.of(Filter.granted(Qos.AT_LEAST_ONCE, "a/#"), Filter.unconfirmed("$share/g/b c")));

    @Test
    void writesTheStoredFormat() {
        assertThat(ENTRY.encode()).isEqualTo(TEXT);
    }

    @Test
    void readsTheStoredFormat() {
        assertThat(SessionEntry.decode(TEXT)).isEqualTo(ENTRY);
    }

    @Test
    void aVersion1EntryIsUnclaimed() {
        assertThat(SessionEntry.decode(SessionEntry.migrate("broker:1883\n1 a/#")))
                .isEqualTo(new SessionEntry(
                        "broker:1883", SessionEntry.UNCLAIMED, List.of(Filter.granted(Qos.AT_LEAST_ONCE, "a/#"))));
    }
}
