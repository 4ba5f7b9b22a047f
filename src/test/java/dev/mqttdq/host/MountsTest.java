package dev.mqttdq.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MountsTest {

    private final Mounts mounts = new Mounts("""
            1 0 0:50 / / rw - overlay overlay rw
            2 1 8:1 /var/lib/docker/volumes/%s/_data /data rw - ext4 /dev/sda1 rw
            3 2 8:1 /var/lib/docker/volumes/named/_data /data/named rw - ext4 /dev/sda1 rw
            4 1 8:2 / /srv/my\\040disk rw - ext4 /dev/sda2 rw
            """.formatted("0f".repeat(32)));

    @ParameterizedTest
    @CsvSource({
        "/data, an anonymous volume",
        "/data/bridges, an anonymous volume",
        "/data/named/bridges, persistent",
        "/srv/my disk, persistent",
        "/database, the container's own layer",
        "/, the container's own layer"
    })
    void theNearestMountDecides(Path directory, String storage) {
        assertThat(mounts.ephemeralStorage(directory).orElse("persistent")).isEqualTo(storage);
    }
}
