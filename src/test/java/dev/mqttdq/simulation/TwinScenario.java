package dev.mqttdq.simulation;

import dev.mqttdq.config.value.Records;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/**
 * Publishes and faults that are fixed in advance, so that two bridges can be compared. After a warm-up, the uplink is
 * down for {@code downSeconds} and up for {@code upSeconds}, {@code passes} times. It then stays up.
 *
 * @param burst further messages, published together as the first outage begins
 * @param lifetimeSeconds of each message; 0 for no limit
 * @param byMaxAge whether {@code queue.max_age} sets the lifetime, instead of a Message Expiry
 * @param lateSeconds how long after the link the subscriber returns
 * @param subscriberRate the messages a second that the subscriber takes; 0 for any number
 * @param waitsAtSource whether the outage is that of the source broker's link, so that the backlog waits there
 * @param traits what else is unusual about the traffic or the remote
 */
record TwinScenario(
        Topics topics,
        int partitions,
        int qos,
        int perSecond,
        int burst,
        int downSeconds,
        int upSeconds,
        int passes,
        int lifetimeSeconds,
        boolean byMaxAge,
        int lateSeconds,
        int subscriberRate,
        boolean waitsAtSource,
        Set<Trait> traits) {

    enum Trait {
        /** Two of three messages have QoS 0. */
        MOSTLY_QOS_0,
        /** A second subscriber is offline. Its session has room for all QoS 1 messages, and for no further one. */
        OFFLINE_SESSION,
        /** From the first outage on, only a rule takes the messages, and the remote reports no subscriber. */
        RULE,
        /** One message takes the link five seconds. */
        LARGE_MESSAGE,
        /** Only every hundredth message has the lifetime. */
        FEW_EXPIRE
    }

    enum Topics {
        FIXED,
        /** Busy topics, and now and then an alarm. */
        WITH_ALARMS,
        /** Each message has its own topic. */
        WITH_IDS,
        SPARKPLUG;

        String of(int number) {
            return switch (this) {
                case FIXED -> "a/" + number % 20;
                case WITH_ALARMS -> number % 400 == 399 ? "a/alarm" : "a/" + number % 5;
                case WITH_IDS -> "a/request/" + number;
                case SPARKPLUG -> "spBv1.0/plant/DDATA/node" + number % 2 + "/device" + number % 7;
            };
        }
    }

    static TwinScenario outage(int perSecond, int seconds) {
        return new TwinScenario(Topics.FIXED, 4, 1, perSecond, 0, seconds, 80, 1, 0, false, 0, 0, false, Set.of());
    }

    static TwinScenario random(long seed) {
        // The first values of neighbouring seeds are alike.
        Random random = new Random(new Random(seed).nextLong());
        Topics topics = Topics.values()[random.nextInt(Topics.values().length)];
        TwinScenario plain = outage(oneOf(random, 1, 10, 30), oneOf(random, 20, 48, 90))
                .topics(topics)
                .partitions(oneOf(random, 1, 4, 4))
                .qos(oneOf(random, 0, 1, 1))
                .burst(oneOf(random, 0, 0, 2_500));
        int lifetime = plain.downSeconds + oneOf(random, -5, 10, 15);
        return switch (random.nextInt(10)) {
            case 0 -> plain.qos(1).perSecond(oneOf(random, 1, 4, 8)).seldomUp(8, oneOf(random, 72, 110), 7);
            case 1 -> plain.burst(5_000).lifetime(lifetime, random.nextBoolean());
            case 2 -> plain.late(oneOf(random, 3, 20, 70));
            case 3 -> plain.late(oneOf(random, 3, 20)).lifetime(lifetime, random.nextBoolean());
            case 4 -> plain.slow(oneOf(random, 100, 400));
            case 5 -> plain.qos(1).having(Trait.MOSTLY_QOS_0, Trait.OFFLINE_SESSION);
            case 6 ->
                plain.qos(1).perSecond(1).seldomUp(10, 10, oneOf(random, 1, 20)).having(Trait.RULE);
            case 7 -> plain.late(oneOf(random, 0, 20)).having(Trait.LARGE_MESSAGE);
            case 8 ->
                plain.burst(5_000)
                        .lifetime(lifetime, false)
                        .slow(oneOf(random, 0, 250))
                        .having(Trait.FEW_EXPIRE);
            default -> plain.qos(1).slow(400).atSource();
        };
    }

    private static int oneOf(Random random, Integer... values) {
        return List.of(values).get(random.nextInt(values.length));
    }

    private TwinScenario with(Map<String, Object> changes) {
        return Records.copy(TwinScenario.class, this, changes);
    }

    TwinScenario topics(Topics value) {
        return with(Map.of("topics", value));
    }

    TwinScenario partitions(int value) {
        return with(Map.of("partitions", value));
    }

    TwinScenario qos(int value) {
        return with(Map.of("qos", value));
    }

    TwinScenario perSecond(int value) {
        return with(Map.of("perSecond", value));
    }

    TwinScenario burst(int value) {
        return with(Map.of("burst", value));
    }

    TwinScenario seldomUp(int up, int down, int times) {
        return with(Map.of("upSeconds", up, "downSeconds", down, "passes", times));
    }

    TwinScenario lifetime(int seconds, boolean maxAge) {
        return with(Map.of("lifetimeSeconds", seconds, "byMaxAge", maxAge));
    }

    TwinScenario late(int seconds) {
        return with(Map.of("lateSeconds", seconds));
    }

    TwinScenario slow(int rate) {
        return with(Map.of("subscriberRate", rate));
    }

    TwinScenario atSource() {
        return with(Map.of("waitsAtSource", true));
    }

    TwinScenario having(Trait... values) {
        return with(Map.of("traits", new TreeSet<>(List.of(values))));
    }

    boolean has(Trait trait) {
        return traits.contains(trait);
    }

    int qosOf(int number) {
        return has(Trait.MOSTLY_QOS_0) && number % 3 != 0 ? 0 : qos;
    }

    boolean expires(int number) {
        return lifetimeSeconds > 0 && (!has(Trait.FEW_EXPIRE) || number % 100 == 99);
    }

    /** Messages with the same result must keep their order. It is written apart from the product's definition. */
    String orderKey(int number) {
        if (partitions == 1) {
            return "";
        }
        return topics == Topics.SPARKPLUG ? "node" + number % 2 : topics.of(number);
    }

    String settings(boolean twin) {
        return "bridges.up { remote = cloud, filter_topic = [\"a/#\", \"spBv1.0/#\"], buffer_pool_size = %d, pool_size = %d }\n"
                        .formatted(partitions, partitions)
                + "remotes.cloud.max_reconnect_delay_s = 1\n"
                + (byMaxAge ? "bridges.up.queue.max_age = " + lifetimeSeconds + "s\n" : "")
                + (twin ? "bridges.up { max_publish_rate = 0, subscriber_wait_s = 0 }" : "");
    }
}
