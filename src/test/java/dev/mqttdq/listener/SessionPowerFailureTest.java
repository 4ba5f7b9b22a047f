package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.queues.ScriptedLoop;
import dev.mqttdq.store.disk.log.SimulatedDisk;
import dev.mqttdq.testkit.InMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A kill or power failure must leave each session as the last completed write, or a later one, had it. */
@Tag("slow")
@Tag("ci")
class SessionPowerFailureTest {

    private static final int MAX_SESSIONS = 1_000;
    private static final List<ClientName> CLIENTS = IntStream.range(0, 60)
            .mapToObj(number -> new ClientName("user", "client-" + number))
            .toList();

    private final Map<ClientName, StoredSession> wanted = new HashMap<>();

    /** The states that a session may have after a crash; null stands for none. */
    private final Map<ClientName, List<StoredSession>> allowed = new HashMap<>();

    private int sequence;
    private boolean alive;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 10);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void flushedChangesSurvive(long seed, @TempDir(factory = InMemory.class) Path directory) throws IOException {
        SimulatedDisk.assumeSupported();
        Random random = new Random(new Random(seed).nextLong());
        Path data = Files.createDirectory(directory.resolve("data"));
        SimulatedDisk disk = new SimulatedDisk(data, Files.createDirectory(directory.resolve("links")), random);
        CLIENTS.forEach(client -> allowed.put(client, new ArrayList<>(Collections.singleton(null))));

        for (int run = 0; run < 20; run++) {
            ScriptedLoop loop = new ScriptedLoop();
            SessionFile file = new SessionFile(disk.catalog());
            StoredSessions sessions = new StoredSessions(loop, () -> MAX_SESSIONS);
            sessions.open(file, file.read(MAX_SESSIONS), Runnable::run, name -> false);
            alive = true;
            disk.beforeSync(1 + random.nextInt(30), () -> {
                alive = false;
                if (random.nextInt(4) == 0) {
                    disk.endProcess();
                } else {
                    disk.failPower();
                }
            });
            while (alive) {
                IntStream.rangeClosed(0, random.nextInt(40)).forEach(any -> change(sessions, random));
                loop.advance(StoredSessions.FLUSH_DELAY);
                if (alive) {
                    allowed.values().forEach(List::clear);
                }
                CLIENTS.forEach(client -> allowed.get(client).add(wanted.get(client)));
            }
            disk.reboot();

            Map<ClientName, StoredSession> recovered = new HashMap<>();
            file.read(MAX_SESSIONS).sessions().forEach(session -> recovered.put(session.name(), session));
            assertThat(CLIENTS).containsAll(recovered.keySet());
            for (ClientName client : CLIENTS) {
                assertThat(recovered.get(client)).as("run %d, %s", run, client).isIn(allowed.get(client));
            }
            wanted.clear();
            wanted.putAll(recovered);
        }
    }

    /** The topics are long, so that appends span pages and the file is often rewritten. */
    private void change(StoredSessions sessions, Random random) {
        ClientName client = CLIENTS.get(random.nextInt(CLIENTS.size()));
        if (wanted.containsKey(client) && random.nextInt(3) == 0) {
            wanted.remove(client);
            sessions.remove(client);
        } else {
            String topic = "$queue/q/" + "x".repeat(random.nextInt(600)) + sequence++;
            StoredSession session =
                    new StoredSession(client, Duration.ofHours(1), Map.of(topic, new Options(0, false, false)));
            wanted.put(client, session);
            sessions.update(session);
        }
    }
}
