package dev.mqttdq.key;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses one expression by recursive descent. The nesting depth is limited, which bounds the stack.
 *
 * <pre>
 * expression = call | variable | literal | list
 * call       = WORD '(' [ expression { ',' expression } ] ')'
 * variable   = WORD { '.' ( WORD | QUOTED ) }
 * literal    = QUOTED | integer
 * list       = '[' [ expression { ',' expression } ] ']'
 * </pre>
 *
 * A quoted string ends at the next quote of the same kind and has no escapes, so a regular expression is written
 * verbatim.
 */
final class Parser {

    static final int MAX_DEPTH = 32;

    private static final Pattern INTEGER = Pattern.compile("-?[0-9]+");
    private static final Pattern TOKEN =
            Pattern.compile("([A-Za-z0-9_-]+)|(['\"])(.*?)\\2|[.,()\\[\\]]", Pattern.DOTALL);

    private final String text;
    private int at;
    private Token current;
    private boolean usesPublisher;

    Parser(String text) {
        this.text = text;
        current = next();
    }

    private enum Type {
        /** A name, a segment or an integer. */
        WORD,
        QUOTED,
        SIGN,
        END
    }

    /**
     * A token of the expression.
     *
     * @param text as written, without the quotes of a quoted string
     * @param position the one-based column of its first character
     */
    record Token(Type type, String text, int position) {

        boolean is(String sign) {
            return type == Type.SIGN && text.equals(sign);
        }

        /** The error for finding this token instead of the expected one. */
        KeyExpressionException unlike(String expected) {
            String shown = switch (type) {
                case END -> "the end";
                case QUOTED -> "a literal";
                default -> "'" + text + "'";
            };
            return new KeyExpressionException(position, expected + " is expected, not " + shown);
        }
    }

    private Token next() {
        while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
            at++;
        }
        int position = at + 1;
        if (at == text.length()) {
            return new Token(Type.END, "", position);
        }
        Matcher token = TOKEN.matcher(text).region(at, text.length());
        if (!token.lookingAt()) {
            throw new KeyExpressionException(position, unreadable(text.codePointAt(at)));
        }
        at = token.end();
        if (token.group(2) != null) {
            return new Token(Type.QUOTED, token.group(3), position);
        }
        return new Token(token.group(1) != null ? Type.WORD : Type.SIGN, token.group(), position);
    }

    /** Describes a character so that control characters do not reach the log. */
    private static String unreadable(int codePoint) {
        if (codePoint == '\'' || codePoint == '"') {
            return "unterminated string";
        }
        return "unexpected character "
                + (codePoint > ' ' && codePoint < 0x7F
                        ? "'" + Character.toString(codePoint) + "'"
                        : String.format(Locale.ROOT, "U+%04X", codePoint));
    }

    private Token take() {
        Token taken = current;
        current = next();
        return taken;
    }

    Node.Text parse() {
        Argument root = expression(1);
        if (current.type() != Type.END) {
            throw current.unlike("the end of the expression");
        }
        return root.text();
    }

    boolean usesPublisher() {
        return usesPublisher;
    }

    private Argument expression(int depth) {
        if (depth > MAX_DEPTH) {
            throw new KeyExpressionException(
                    current.position(), "the expression is nested deeper than " + MAX_DEPTH + " levels");
        }
        Token first = take();
        Node node = switch (first.type()) {
            case QUOTED -> new Node.Literal(first.text());
            case WORD -> named(first, depth);
            default -> {
                if (!first.is("[")) {
                    throw first.unlike("a variable, a function or a literal");
                }
                yield Argument.list(arguments(depth, "]"));
            }
        };
        return new Argument(node, first.position());
    }

    private Node named(Token first, int depth) {
        if (current.is("(")) {
            take();
            return Functions.call(first.text(), first.position(), arguments(depth, ")"));
        }
        if (INTEGER.matcher(first.text()).matches() && !current.is(".")) {
            return new Node.Literal(first.text());
        }
        return variable(first);
    }

    /** Parses the arguments after an opening bracket, and consumes the closing one. */
    private List<Argument> arguments(int depth, String closing) {
        List<Argument> arguments = new ArrayList<>();
        if (current.is(closing)) {
            take();
            return arguments;
        }
        while (true) {
            arguments.add(expression(depth + 1));
            Token end = take();
            if (end.is(closing)) {
                return arguments;
            }
            if (!end.is(",")) {
                throw end.unlike("',' or '" + closing + "'");
            }
        }
    }

    private Node.Text variable(Token first) {
        List<Token> segments = new ArrayList<>(List.of(first));
        while (current.is(".")) {
            take();
            if (current.type() != Type.WORD && current.type() != Type.QUOTED) {
                throw current.unlike("a name");
            }
            segments.add(take());
        }
        Node.Text variable = Variable.named(segments);
        usesPublisher |= variable == Variable.FROM || variable == Variable.USERNAME;
        return variable;
    }
}
