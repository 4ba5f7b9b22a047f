package dev.mqttdq.verify;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.InvalidBatchException;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How the probe's texts travel at one broker: as plain payloads, or inside the batches of a batched link. */
sealed interface ProbeFraming {

    ProbeFraming PLAIN = new Plain();

    /** The payload that carries a text. */
    byte[] wrap(String text);

    /**
     * The payload of a control message, which the probe publishes directly at the destination to test whether the topic
     * works there.
     */
    byte[] control(String text);

    List<String> unwrap(byte[] payload);

    record Plain() implements ProbeFraming {

        @Override
        public byte[] wrap(String text) {
            return text.getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public byte[] control(String text) {
            return wrap(text);
        }

        @Override
        public List<String> unwrap(byte[] payload) {
            return List.of(new String(payload, StandardCharsets.UTF_8));
        }
    }

    /** Each text is a batch of one, in a stream that no sender uses. */
    final class Batched implements ProbeFraming {

        private static final Logger log = LoggerFactory.getLogger(Batched.class);

        private final String stream = BatchHeader.newStreamId(ThreadLocalRandom.current());
        private final String topic;
        private long position;

        /** @param topic of the messages inside a batch */
        Batched(String topic) {
            this.topic = topic;
        }

        @Override
        public byte[] wrap(String text) {
            position++;
            BatchHeader.Section section =
                    new BatchHeader.Section(stream, null, List.of(new PositionRange(position, position)));
            ApplicationMessage message = new ApplicationMessage(
                    topic,
                    PLAIN.wrap(text),
                    Qos.AT_LEAST_ONCE,
                    false,
                    InstantSource.system().millis(),
                    MessageProperties.NONE);
            return BatchCodec.encode(
                    new BatchCodec.Batch(new BatchHeader(position, false, List.of(section)), List.of(message)));
        }

        /** An empty batch, so that the receiver stores nothing. */
        @Override
        public byte[] control(String text) {
            return BatchCodec.encode(new BatchCodec.Batch(
                    new BatchHeader(Integer.toUnsignedLong(text.hashCode()), false, List.of()), List.of()));
        }

        @Override
        public List<String> unwrap(byte[] payload) {
            try {
                return BatchCodec.decode(payload, "", 0, BatchCodec.MIN_UNPACKED_BYTES).messages().stream()
                        .filter(message -> message.topic().equals(topic))
                        .map(message -> new String(message.payload(), StandardCharsets.UTF_8))
                        .toList();
            } catch (InvalidBatchException e) {
                log.debug("The probe ignores a message on the batch topic: {}", e.getMessage());
                return List.of();
            }
        }
    }
}
