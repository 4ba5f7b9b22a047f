package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;

@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
@Tag("ci")
class GeneratedPasswordTest {

    @Test
    void theGeneratedPasswordIsInAPrivateFileAndNotInTheLog(CapturedOutput output, @TempDir Path data)
            throws Exception {
        SpringApplication application = new SpringApplication(ApiTestApplication.class);
        try (ConfigurableApplicationContext context = application.run(
                "--server.port=0",
                "--management.server.port=0",
                "--spring.cloud.kubernetes.enabled=false",
                "--mqtt-dq.data-dir=" + data)) {
            int port = Integer.parseInt(context.getEnvironment().getRequiredProperty("local.server.port"));
            Path file = data.resolve("operator-password");
            String password = Files.readString(file).strip();

            assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
            assertThat(output).contains(file.toString()).doesNotContain(password);
            assertThat(new Http(port)
                            .withLogin("user:" + password)
                            .get(PluginApi.BASE + "/status")
                            .statusCode())
                    .isEqualTo(200);
            assertThat(new Http(port)
                            .withLogin("user:")
                            .get(PluginApi.BASE + "/status")
                            .statusCode())
                    .isEqualTo(401);
        }
    }
}
