package dev.mqttdq.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import org.jspecify.annotations.Nullable;

/** Tells text from binary payloads. Unlike {@link String}, it never replaces invalid bytes. */
public final class Utf8 {

    private Utf8() {}

    public static boolean isValid(byte[] bytes) {
        // Decoding in pieces avoids a copy of twice the payload's size.
        CharsetDecoder decoder = UTF_8.newDecoder();
        ByteBuffer input = ByteBuffer.wrap(bytes);
        CharBuffer piece = CharBuffer.allocate(256);
        CoderResult result;
        do {
            result = decoder.decode(input, piece.clear(), true);
        } while (result.isOverflow());
        return !result.isError();
    }

    /**
     * The text of the first {@code length} bytes; null if they are not valid UTF-8. A character that is cut off at that
     * length is omitted.
     */
    public static @Nullable String text(byte[] bytes, int length) {
        CharBuffer text = CharBuffer.allocate(length);
        CoderResult result = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, 0, length), text, length == bytes.length);
        return result.isError() ? null : text.flip().toString();
    }
}
