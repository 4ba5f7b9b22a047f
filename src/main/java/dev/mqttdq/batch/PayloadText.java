package dev.mqttdq.batch;

import java.io.ByteArrayOutputStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonSerialize;

/**
 * The JSON string with a message's payload. It stays UTF-8, because reading it as a {@link String} takes up to eight
 * times its size.
 */
@JsonSerialize(using = PayloadText.Serializer.class)
@JsonDeserialize(using = PayloadText.Deserializer.class)
record PayloadText(byte[] utf8) {

    static final class Serializer extends ValueSerializer<PayloadText> {

        @Override
        public void serialize(PayloadText text, JsonGenerator generator, SerializationContext context) {
            generator.writeUTF8String(text.utf8, 0, text.utf8.length);
        }
    }

    static final class Deserializer extends ValueDeserializer<PayloadText> {

        @Override
        public PayloadText deserialize(JsonParser parser, DeserializationContext context) {
            if (!parser.hasToken(JsonToken.VALUE_STRING)) {
                return new PayloadText(context.readValue(parser, String.class).getBytes(StandardCharsets.UTF_8));
            }
            try (Utf8Writer out = new Utf8Writer()) {
                parser.readString(out);
                return new PayloadText(out.finish());
            }
        }
    }

    /**
     * Collects characters as UTF-8 bytes. It replaces an {@code OutputStreamWriter}, which would allocate 8 KB for each
     * message.
     */
    private static final class Utf8Writer extends Writer {

        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        /** The first half of a surrogate pair that ended the last write; usually empty. */
        private String unpaired = "";

        @Override
        public void write(char[] characters, int offset, int length) {
            String text = unpaired.concat(new String(characters, offset, length));
            int end = text.length();
            if (end > 0 && Character.isHighSurrogate(text.charAt(end - 1))) {
                end--;
            }
            bytes.writeBytes(text.substring(0, end).getBytes(StandardCharsets.UTF_8));
            unpaired = text.substring(end);
        }

        byte[] finish() {
            bytes.writeBytes(unpaired.getBytes(StandardCharsets.UTF_8));
            return bytes.toByteArray();
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
