package dev.mqttdq.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LastWriteTest {

    @TempDir
    Path directory;

    @Test
    void findsTheNewestFileBeforeTheLimit() throws IOException {
        write("up/shared-journal", 5_000);
        write("down/0/journal", 7_000);
        write("down/1/journal", 9_000);

        assertThat(LastWrite.before(9_000, List.of(directory.resolve("up"), directory.resolve("down"))))
                .isEqualTo(7_000);
    }

    @Test
    void aMissingDirectoryHasNoTime() {
        assertThat(LastWrite.before(Long.MAX_VALUE, List.of(directory.resolve("new"))))
                .isZero();
    }

    /** Requests to peers complete on the common pool. */
    @Test
    void aSearchThatMayHangHasAThreadOfItsOwn() {
        AtomicReference<Thread> searcher = new AtomicReference<>();
        File volume = new File("volume") {
            @Override
            public File[] listFiles() {
                searcher.set(Thread.currentThread());
                return new File[0];
            }
        };
        Path path = (Path) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Path.class}, (proxy, method, arguments) -> volume);

        LastWrite.before(Long.MAX_VALUE, List.of(path));

        assertThat(searcher.get()).isNotInstanceOf(ForkJoinWorkerThread.class).matches(Thread::isDaemon);
    }

    private void write(String name, long millis) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.setLastModifiedTime(Files.createFile(file), FileTime.fromMillis(millis));
    }
}
