package dev.mqttdq.login;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MosquittoHashesTest {

    /** From {@code mosquitto_passwd} 2.0.11. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "$6$3aV4Xc6/0C26xJ8X$75a/3CsIlFK2TQeLxq8/KzVvbTRtT2PBt2joY10/e0ktU6mo3M8CjrLtotHv08e9IDV5ys9TFoGF7Y4MEJa15Q==",
                "$7$101$23H5REropQ1wwBdq$T8LiDgyASpbQf+Dhb25Gwc8pwdlbLHO02dwWILE61iHGeY9SRS43N+vw5OFBYdlVIFETBHmvHwKb3AtqBe+w7g=="
            })
    void matchesOnlyThePassword(String hash) {
        assertThat(MosquittoHashes.matches("pässword", hash)).isTrue();
        assertThat(List.of("password", "", hash)).noneMatch(wrong -> MosquittoHashes.matches(wrong, hash));
    }
}
