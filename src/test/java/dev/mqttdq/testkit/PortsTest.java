package dev.mqttdq.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

class PortsTest {

    @Test
    @RequiresPrograms("sh")
    void aFreePortCanBeBoundWhileOtherTestsStartProcesses() throws Exception {
        ExecutorService spawner = Executors.newSingleThreadExecutor();
        try {
            Future<?> spawning = spawner.submit(() -> {
                for (int i = 0; i < 50; i++) {
                    assertThat(Programs.succeeds("sh", "-c", ":")).isTrue();
                }
                return null;
            });
            int port = Ports.free();
            while (!spawning.isDone()) {
                try (ServerSocket server = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                    assertThat(server.getLocalPort()).isEqualTo(port);
                }
                Ports.awaitFree(port);
            }
            spawning.get();
        } finally {
            spawner.shutdown();
        }
    }
}
