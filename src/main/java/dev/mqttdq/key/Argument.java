package dev.mqttdq.key;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;

/** A node where it was written, so that an error can point at it. */
record Argument(Node node, int position) {

    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}");

    /** The node where one text is wanted. */
    Node.Text text() {
        if (node instanceof Node.Text text) {
            return text;
        }
        throw error("expected a string but found a list; select an element with nth(1, ...)");
    }

    /** The node where a list is wanted; a single text is a list of one. */
    Node.Texts texts() {
        if (node instanceof Node.Texts texts) {
            return texts;
        }
        Node.Text text = text();
        return evaluation -> List.of(text.text(evaluation));
    }

    /** The texts of several. */
    static Node.Texts list(List<Argument> arguments) {
        List<Node.Text> texts = arguments.stream().map(Argument::text).toList();
        return evaluation -> texts.stream().map(text -> text.text(evaluation)).toList();
    }

    /** The node where a text must be so; what the expression itself says is looked at now. */
    private Node.Text text(Predicate<String> isRight, String problem) {
        Node.Text text = text();
        if (node instanceof Node.Literal literal && !isRight.test(literal.value())) {
            throw error(problem);
        }
        return evaluation -> {
            String value = text.text(evaluation);
            if (!isRight.test(value)) {
                throw new KeyEvaluationException(problem);
            }
            return value;
        };
    }

    /** The node where a text to look for is wanted. */
    Node.Text notEmpty() {
        return text(text -> !text.isEmpty(), "the search string must not be empty");
    }

    /** The node where a number is wanted. */
    ToIntFunction<Evaluation> number(int least) {
        Node.Text number = text(
                text -> NUMBER.matcher(text).matches() && Integer.parseInt(text) >= least,
                "expected an integer of at least " + least + " with at most nine digits");
        return evaluation -> Integer.parseInt(number.text(evaluation));
    }

    /** The node where the expression itself must say the text. */
    String literal(String what) {
        if (node instanceof Node.Literal literal) {
            return literal.value();
        }
        throw error(what + " must be a literal");
    }

    KeyExpressionException error(String problem) {
        return new KeyExpressionException(position, problem);
    }
}
