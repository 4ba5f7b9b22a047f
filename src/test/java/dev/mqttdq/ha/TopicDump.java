package dev.mqttdq.ha;

import dev.mqttdq.testkit.KafkaCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.InflaterInputStream;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import tools.jackson.databind.json.JsonMapper;

/** Saves and restores the committed records of a deployment under their Kafka offsets, as compressed JSON. */
final class TopicDump {
    private static final byte[] SESSIONS_KEY = "local-sessions.properties".getBytes(StandardCharsets.UTF_8);
    private static final byte[] UNITS_KEY = "units.json".getBytes(StandardCharsets.UTF_8);
    private static final int CATALOG_HEADER_BYTES = 2;

    private record Topic(String name, Map<String, String> settings, List<List<Stored>> partitions) {}

    private record Stored(long offset, byte[] key, byte[] value) {}

    private TopicDump() {}

    static void save(KafkaCluster kafka, String deployment, Path file) throws IOException {
        List<Topic> topics = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(
                        Map.<String, Object>of(
                                "bootstrap.servers",
                                kafka.servers(),
                                "isolation.level",
                                "read_committed",
                                "auto.offset.reset",
                                "earliest"),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer());
                OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
            for (String name : kafka.topics(deployment + ".")) {
                Map<String, String> settings = KafkaCluster.get(kafka.admin()
                                .describeConfigs(List.of(new ConfigResource(ConfigResource.Type.TOPIC, name)))
                                .all())
                        .values()
                        .stream()
                        .flatMap(config -> config.entries().stream())
                        .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
                topics.add(new Topic(
                        name,
                        settings,
                        IntStream.range(0, consumer.partitionsFor(name).size())
                                .mapToObj(index -> read(consumer, new TopicPartition(name, index)))
                                .toList()));
            }
            out.write(JsonMapper.shared().writeValueAsBytes(topics));
        }
    }

    private static List<Stored> read(KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition) {
        List<Stored> records = new ArrayList<>();
        consumer.assign(List.of(partition));
        long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
        while (consumer.position(partition) < end) {
            consumer.poll(Duration.ofSeconds(1))
                    .forEach(record -> records.add(new Stored(record.offset(), record.key(), record.value())));
        }
        return records;
    }

    private static byte[] edit(byte[] value, UnaryOperator<String> change) throws IOException {
        ByteArrayOutputStream edited = new ByteArrayOutputStream();
        edited.write(value, 0, CATALOG_HEADER_BYTES);
        try (InputStream in =
                        new InflaterInputStream(new ByteArrayInputStream(value, CATALOG_HEADER_BYTES, value.length));
                OutputStream out = new DeflaterOutputStream(edited)) {
            out.write(change.apply(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                    .getBytes(StandardCharsets.UTF_8));
        }
        return edited.toByteArray();
    }

    /**
     * Tombstones stand in for transaction markers and trimmed records.
     *
     * @param deployment replaces the recorded one in the names of the topics
     * @param editSessions applied to each recorded version of the bridges' sessions, in order
     */
    static void restore(KafkaCluster kafka, Path file, String deployment, UnaryOperator<String> editSessions)
            throws IOException {
        try (var producer = new KafkaProducer<>(
                        Map.<String, Object>of(
                                "bootstrap.servers", kafka.servers(), "max.in.flight.requests.per.connection", 1),
                        new ByteArraySerializer(),
                        new ByteArraySerializer());
                InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            for (Topic topic : JsonMapper.shared().readValue(in, Topic[].class)) {
                String recorded = topic.name().substring(0, topic.name().indexOf('.'));
                String name = deployment + topic.name().substring(recorded.length());
                KafkaCluster.get(kafka.admin()
                        .createTopics(List.of(
                                new NewTopic(name, topic.partitions().size(), (short) 1).configs(topic.settings())))
                        .all());
                for (int index = 0; index < topic.partitions().size(); index++) {
                    long next = 0;
                    for (Stored record : topic.partitions().get(index)) {
                        while (next++ < record.offset()) {
                            producer.send(new ProducerRecord<>(name, index, new byte[1], null));
                        }
                        byte[] value = record.value();
                        if (Arrays.equals(record.key(), SESSIONS_KEY)) {
                            value = edit(value, editSessions);
                        } else if (Arrays.equals(record.key(), UNITS_KEY) && !recorded.equals(deployment)) {
                            value = edit(value, units -> units.replace(recorded + ".", deployment + "."));
                        }
                        producer.send(new ProducerRecord<>(name, index, record.key(), value));
                    }
                }
            }
        }
    }
}
