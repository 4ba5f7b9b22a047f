package dev.mqttdq.ingress.session.stored;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DropBaselinesTest {

    @Test
    void theCountersOfNodesHaveTheirOwnDocument(@TempDir Path data) throws IOException {
        Files.copy(Path.of("src/test/upgrade/node-drops-1.properties"), data.resolve("sessions.node-drops"));
        DropBaselines baselines = new DropBaselines(new DiskCatalog(data), "sessions");
        baselines.put("mqtt-dq-up", "", 7);
        baselines.put("mqtt-dq-up", "emqx@b", 1);

        assertThat(baselines.get("mqtt-dq-up", "emqx@a")).isEqualTo(15_000);
        assertThat(data.resolve("sessions.drops"))
                .content()
                .contains("mqtt-dq-up=7")
                .doesNotContain("emqx");
    }
}
