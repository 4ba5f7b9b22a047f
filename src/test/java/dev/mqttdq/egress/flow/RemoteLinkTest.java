package dev.mqttdq.egress.flow;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.Qos;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Connections on a simulated link with an unbounded FIFO queue, on a simulated clock. */
@Tag("slow")
@Tag("ci")
class RemoteLinkTest {

    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;

    static Stream<Arguments> links() {
        return Stream.of(64, 1_000, 10_000, 50_000)
                .flatMap(kbit -> Stream.of(20, 80, 600, 1_200)
                        .flatMap(rtt -> Stream.of(1, 4).map(connections -> Arguments.of(kbit, rtt, connections))));
    }

    @ParameterizedTest
    @MethodSource("links")
    void fillsTheLinkWithinTenSecondsAndKeepsItsQueueShort(int kbit, int rttMillis, int connections) {
        Simulation link = new Simulation(kbit, rttMillis, 0).connect(connections, 0);
        link.run(10);
        link.assertShortQueue();
        assertThat(link.run(2)).isGreaterThan(0.9);
        link.assertShortQueue();
        assertThat(link.run(50)).isGreaterThan(0.9);
        link.assertShortQueue();
    }

    @ParameterizedTest
    @CsvSource({
        "640,600,6400,600",
        "6400,600,640,600",
        "640,20,64,20",
        "64,20,640,20",
        "1000,20,1000,1200",
        "1000,1200,1000,20"
    })
    void followsAChangeOfTheLink(int kbit, int rttMillis, int newKbit, int newRttMillis) {
        Simulation link = new Simulation(kbit, rttMillis, 0).connect(4, 0);
        link.run(20);
        link.kbit = newKbit;
        link.rtt = newRttMillis * MILLI;
        link.run(newKbit > kbit ? 10 : 30);
        assertThat(link.run(20)).isGreaterThan(0.9);
        link.assertShortQueue();
    }

    /** The link carries 16 KB/s, so two round trips of 700 ms need a window of about 25 KB. */
    @Test
    void aSmallMessageThatOverlapsTheEndOfALargeOneDoesNotInflateTheWindow() {
        RemoteLink link = new RemoteLink(0, 0);
        RemoteLink.Member member = new RemoteLink.Member(0, true);
        link.add(member);
        link.acknowledged(100, 0, 0, 700 * MILLI, 700 * MILLI);

        link.acknowledged(200_000, 100, SECOND, 13 * SECOND, 14 * SECOND);
        link.acknowledged(100, 100, 13_500 * MILLI, 700 * MILLI, 14_200 * MILLI);

        assertThat(link.update(member, 100, 0, true, 14_200 * MILLI).windowBytes())
                .isBetween(7_000L, 40_000L);
    }

    @ParameterizedTest
    @CsvSource({"1000,0,1", "10000,125000,0.1"})
    void aHigherPriorityGetsMostButNotAll(int kbit, int cap, double utilization) {
        Simulation link = new Simulation(kbit, 200, cap).connect(1, 0).connect(1, 9);
        link.run(10);
        assertThat(link.run(30)).isBetween(0.9 * utilization, 1.01 * utilization);
        assertThat(link.sent[1] / (double) link.sent[0]).isBetween(5.0, 12.0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1_000})
    void anAlarmNeverWaitsForALowerPriority(int cap) {
        Simulation link = new Simulation(64, 600, cap).connect(4, 0);
        LinkShare alarms = new LinkShare(link.remote, 9, false);
        link.run(20);
        alarms.beginBatch(link.now);
        assertThat(alarms.hasWindow() && alarms.hasCredit()).isTrue();
    }

    private static final class Simulation {
        private record Ack(long due, int connection, LinkShare.Sent sent) {}

        private final RemoteLink remote;
        private final List<LinkShare> connections = new ArrayList<>();
        private final PriorityQueue<Ack> acks = new PriorityQueue<>(Comparator.comparingLong(Ack::due));
        private final long[] sent = new long[4];

        private int kbit;
        private long rtt;
        private long now;
        private long freeAt;
        private long longestQueue;

        Simulation(int kbit, int rttMillis, int cap) {
            this.kbit = kbit;
            rtt = rttMillis * MILLI;
            remote = new RemoteLink(cap, 0);
        }

        Simulation connect(int count, int priority) {
            IntStream.range(0, count).forEach(i -> connections.add(new LinkShare(remote, priority, true)));
            return this;
        }

        /** Returns the utilization of the link. */
        double run(int seconds) {
            long busy = Math.max(0, freeAt - now);
            longestQueue = 0;
            for (long end = now + seconds * SECOND; now < end; now += 5 * MILLI) {
                // As in a connector, only acknowledgements and the rate cap's timer trigger a batch.
                Set<Integer> woken = new HashSet<>();
                while (!acks.isEmpty() && acks.element().due <= now) {
                    Ack ack = acks.remove();

                    connections.get(ack.connection).complete(ack.sent, true);
                    woken.add(ack.connection);
                }
                for (int i = 0; i < connections.size(); i++) {
                    busy += now % SECOND == 0
                                    || woken.contains(i)
                                    || !connections.get(i).hasCredit()
                            ? sendBatch(i)
                            : 0;
                }
            }
            return (busy - Math.max(0, freeAt - now)) / (double) (seconds * SECOND);
        }

        private long sendBatch(int connection) {
            LinkShare share = connections.get(connection);
            long bytes = kbit >= 10_000 ? 1_200 : 280;
            long transmission = bytes * 8 * MILLI / kbit;
            int messages = 0;
            for (share.beginBatch(now); share.hasWindow() && share.hasCredit(); messages++) {
                longestQueue = Math.max(longestQueue, freeAt - now);
                freeAt = Math.max(freeAt, now) + transmission;
                acks.add(new Ack(freeAt + rtt, connection, share.send(bytes, Qos.AT_LEAST_ONCE, now)));
            }
            share.endBatch(messages * bytes, true, now);
            sent[connection] += messages;
            return messages * transmission;
        }

        void assertShortQueue() {
            assertThat(longestQueue).isLessThanOrEqualTo(Math.max(SECOND, 2 * rtt));
        }
    }
}
