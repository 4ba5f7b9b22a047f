package dev.mqttdq.cli.mosquitto;

import dev.mqttdq.cli.mosquitto.MosquittoConfig.Section;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Describes the differences in behaviour that no line of a {@code connection} shows: mosquitto's defaults and global
 * options.
 */
final class UnstatedDifferences {

    private UnstatedDifferences() {}

    /** @param exactId whether the remote's client ID stays the same */
    static List<String> of(Section connection, Section global, List<TopicRule> rules, boolean exactId) {
        List<String> remarks = new ArrayList<>();
        if (rules.stream().anyMatch(TopicRule::outgoing)) {
            remarks.addAll(queueing(connection, global));
        }
        if (Stream.of(true, false).anyMatch(outgoing -> bridges(rules, outgoing) > 1)) {
            remarks.add("Topics with different prefixes use separate bridges. The order holds only within a bridge.");
        }
        rules.stream()
                .filter(rule -> rules.stream().anyMatch(rule::competesWith))
                .map(
                        rule -> rule.directive()
                                .describe(
                                        "WARNING: overlaps a line with other prefixes; mosquitto applies only the first prefixes that match, but here each bridge forwards a copy; set exclude_topic on one"))
                .distinct()
                .forEach(remarks::add);
        if (!exactId && connection.last("remote_clientid").isEmpty()) {
            remarks.add(
                    "The client IDs differ from mosquitto's. Check the remote's ACL, and end the old session there.");
        }
        if (connection.last("notifications").isEmpty()
                && connection.last("notification_topic").isEmpty()) {
            remarks.add(
                    "mosquitto publishes the connection state to $SYS/broker/connection/<client ID>/state by default."
                            + " See notify.state_topic and notify.state_remote.");
        }
        return remarks;
    }

    private static long bridges(List<TopicRule> rules, boolean outgoing) {
        return rules.stream()
                .filter(rule -> rule.outgoing() == outgoing)
                .map(TopicRule::mapping)
                .distinct()
                .count();
    }

    private static List<String> queueing(Section connection, Section global) {
        List<String> remarks = new ArrayList<>();
        if (global.last("queue_qos0_messages").filter(Directive::isTrue).isEmpty()) {
            remarks.add("""
                    mosquitto drops outgoing QoS 0 messages during an outage; mqtt-dq queues them and delivers them late.
                    For commands, set queue.store_qos0 = false or queue.max_age on the bridge.""");
        }
        connection
                .last("local_cleansession")
                .or(() -> connection.last("cleansession"))
                .filter(Directive::isTrue)
                .ifPresent(option -> remarks.add(option.describe(
                        "mosquitto drops outgoing messages during an outage; set queue.max_age to limit their age")));
        String limit =
                "the queue is limited by queue.max_total_bytes, and drops the oldest messages instead of the newest";
        List<Directive> limits = Stream.of("max_queued_messages", "max_queued_bytes")
                .flatMap(key -> global.last(key).stream())
                .toList();
        limits.forEach(option -> remarks.add(option.describe(limit)));
        if (limits.isEmpty()) {
            remarks.add("mosquitto queues 1,000 messages by default; here " + limit + ".");
        }
        return remarks;
    }
}
