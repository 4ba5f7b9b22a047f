package dev.mqttdq.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.cluster.view.ReplicaState;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.response.FailedNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaLedgerTest {

    private static final ServerAddress PEER = new ServerAddress("dq-1.dq", 8080);

    @TempDir
    private Path directory;

    @Test
    void reportsAStoppedReplicaUnlessItsLastReportWasACompleteDrain() {
        Random random = new Random(5);
        for (int round = 0; round < 40; round++) {
            boolean ended = random.nextBoolean();
            String leftover = ended && random.nextBoolean() ? round + " messages" : null;
            ReplicaLedger ledger = new ReplicaLedger(directory);
            ledger.responded(PEER, "dq-1", new ReplicaState(true, ended, leftover, List.of(), List.of()));
            if (random.nextBoolean()) {
                ledger = new ReplicaLedger(directory);
            }
            boolean drained = ended && leftover == null;
            assertThat(ledger.hasRunningReplicas()).isEqualTo(!drained);
            assertThat(ledger.active().isEmpty()).isEqualTo(ended);

            for (int miss = 0; miss < ReplicaLedger.MAX_MISSES; miss++) {
                ledger.missed(PEER);
            }

            assertThat(ledger.hasRunningReplicas()).isFalse();
            assertThat(ledger.undrained(List.of(PEER))).isEmpty();
            assertThat(ledger.undrained(List.of()))
                    .hasSize(drained ? 0 : 1)
                    .allSatisfy(replica ->
                            assertThat(replica.reason()).contains(leftover == null ? "without draining" : leftover));
        }
    }

    @Test
    void readsFormatVersion1() throws IOException {
        Files.writeString(directory.resolve("replicas.json"), """
                {"version": 1, "replicas": [{"name": "dq-1", "host": "dq-1.dq", "port": 8080, "leftover": "3 messages"}]}""");

        ReplicaLedger ledger = new ReplicaLedger(directory);

        assertThat(ledger.addresses()).containsExactly(PEER);
        assertThat(ledger.undrained(List.of())).extracting(FailedNode::node).containsExactly("dq-1");
    }
}
