package dev.mqttdq.key;

import dev.mqttdq.message.ApplicationMessage;
import org.jspecify.annotations.Nullable;

/**
 * An expression that derives the key of a message in a last-value queue. Immutable and thread-safe.
 *
 * <p>Evaluation is deterministic, needs time and memory at most linear in the message size, and makes no external
 * calls. It returns a key, possibly empty, or throws a {@link KeyEvaluationException}.
 */
public final class KeyExpression {

    /** Maximum length of an expression, in characters. */
    static final int MAX_LENGTH = 1024;

    /** Maximum length of a key, in UTF-8 bytes. */
    static final int MAX_KEY_BYTES = 64 * 1024;

    private final String text;
    private final Node.Text root;
    private final boolean usesPublisher;

    private KeyExpression(String text, Node.Text root, boolean usesPublisher) {
        this.text = text;
        this.root = root;
        this.usesPublisher = usesPublisher;
    }

    /**
     * Parses and validates an expression.
     *
     * @throws KeyExpressionException if it is invalid, with the position and the reason
     */
    public static KeyExpression parse(String text) {
        if (text.length() > MAX_LENGTH) {
            throw new KeyExpressionException(
                    MAX_LENGTH + 1, "the expression is longer than " + MAX_LENGTH + " characters");
        }
        Parser parser = new Parser(text);
        Node.Text root = parser.parse();
        return new KeyExpression(text, root, parser.usesPublisher());
    }

    /**
     * The key of a message, at most {@link #MAX_KEY_BYTES} long.
     *
     * @param messageId identifies the message on this node
     * @throws KeyEvaluationException if a variable or function yields nothing, or a bound is exceeded
     */
    public String evaluate(ApplicationMessage message, Publisher publisher, String messageId) {
        String key = root.text(new Evaluation(message, publisher, messageId));
        if (key.length() > MAX_KEY_BYTES || Utf8.encode(key).remaining() > MAX_KEY_BYTES) {
            throw new KeyEvaluationException("the key is longer than " + MAX_KEY_BYTES + " bytes");
        }
        return key;
    }

    /**
     * Whether it uses the publisher's client ID or user name ({@code message.from}, {@code message.headers.username}),
     * which only some local brokers provide.
     */
    public boolean usesPublisher() {
        return usesPublisher;
    }

    /** The source text of the expression. */
    @Override
    public String toString() {
        return text;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof KeyExpression expression && expression.text.equals(text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }
}
