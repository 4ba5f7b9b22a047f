package dev.mqttdq.api.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

class AuditLogTest {

    private static final String SEND = "POST /queue/commands/messages devices/pump-3/cmd";

    @TempDir
    Path directory;

    @Test
    void sentMessagesDisplaceOnlyEachOther() throws IOException {
        assertThat(actionsAfter(line("PUT /config") + line(SEND).repeat(999), SEND + "/new"))
                .hasSize(201)
                .startsWith(SEND + "/new")
                .endsWith("PUT /config");
    }

    @Test
    void otherChangesHaveTheirOwnLimit() throws IOException {
        assertThat(actionsAfter(line(SEND) + line("PUT /config").repeat(1_000), "POST /queue/a/messages/resend"))
                .hasSize(1_001)
                .endsWith(SEND);
    }

    private List<String> actionsAfter(String stored, String action) throws IOException {
        Files.writeString(directory.resolve("audit.log"), stored);
        DiskCatalog catalog = new DiskCatalog(directory);
        new AuditLog(catalog).note("ops", "127.0.0.1", action);
        JsonMapper json = JsonMapper.shared();
        return json.readTree(
                        json.writeValueAsString(new AuditLog(catalog).latest().getBody()))
                .findValuesAsString("action");
    }

    private static String line(String action) {
        return """
                {"at":"2030-01-01T00:00:00Z","user":"ops","from":"127.0.0.1","action":"%s","version":1}
                """.formatted(action);
    }
}
