package dev.mqttdq.config.source;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HoconAssignmentsTest {

    @Test
    void blocksThatAreAppendedToAListDoNotRepeatEachOther() {
        assertThat(HoconAssignments.warnings("""
                listener.rules += { allow = true, topics = ["a"] }
                listener.rules += { allow = true, topics = ["b"] }
                """)).isEmpty();
    }
}
