package dev.mqttdq.config.source;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds assignments in valid HOCON that lose or distort a value. The library's tree shows neither replaced values nor
 * quoting, so this reads the text. Warnings never quote a value, which may be a secret.
 */
final class HoconAssignments {

    private static final int MAX_WARNINGS = 100;
    private static final Pattern TOKEN = Pattern.compile(
            "(?s)(?<comment>(?:#|//)[^\\n]*+)|\"\"\".*?\"{3,}|\"(?:[^\"\\\\]++|\\\\.)*+\"|\\$\\{[^}]*+}|\\+=|[\\n{}\\[\\],=:]"
                    + "|(?:[^\\s\"#${}\\[\\],=:+/]++|/(?!/))++");

    /** Characters that look like quotes, but are ordinary text in HOCON. */
    private static final String FALSE_QUOTES = "'‘’‚“”„«»";

    private final List<String> warnings = new ArrayList<>();
    private final Matcher matcher;

    /** All tokens so far except separators, to compare the blocks in lists. */
    private final StringBuilder consumed = new StringBuilder();

    /**
     * The assignments whose value is a list of blocks, such as ACL rules, by their full path. A second assignment
     * replaces the whole list, so it is reported however its key is written.
     */
    private final Map<String, Assignment> listsOfBlocks = new HashMap<>();

    /** The current token; empty at the end of the text. */
    private String token = "";

    private int line = 1;

    /**
     * The assignments within one pair of braces. Keys are compared as they are written, so {@code a.b = 2} after
     * <code>a { b = 1 }</code> is not a repetition: that is how HOCON overrides a value on purpose.
     */
    private static final class Block {
        final Map<String, Block> blocks = new HashMap<>();
        final Map<String, Assignment> assignments = new HashMap<>();

        /** Ends with a dot, except at the top level. */
        final String path;

        Block(String path) {
            this.path = path;
        }
    }

    private record Assignment(int line, List<String> value) {}

    private HoconAssignments(String text) {
        matcher = TOKEN.matcher(text);
    }

    static List<String> warnings(String text) {
        HoconAssignments reader = new HoconAssignments(text);
        reader.advance();
        reader.readBlock(new Block(""));
        return reader.warnings;
    }

    private void advance() {
        if (!isAt("\n,")) {
            consumed.append(token);
        }
        line += (int) token.chars().filter(character -> character == '\n').count();
        do {
            token = matcher.find() ? matcher.group() : "";
        } while (!token.isEmpty() && matcher.group("comment") != null);
    }

    /** Whether the token is one of these punctuation marks, or the text has ended. */
    private boolean isAt(String marks) {
        return token.isEmpty() || (token.length() == 1 && marks.contains(token));
    }

    private void readBlock(Block block) {
        while (!isAt("}")) {
            if (isAt("\n,")) {
                advance();
            } else {
                readField(block);
            }
        }
    }

    private void readField(Block block) {
        int start = line;
        StringBuilder written = new StringBuilder();
        for (; !isAt("=:{") && !token.equals("+="); advance()) {
            written.append(token.strip().replace("\"", ""));
        }
        String key = written.toString();
        boolean appends = token.equals("+=");
        if (!isAt("{")) {
            do {
                advance();
            } while (token.equals("\n"));
        }
        List<String> value = readValue(block, key, appends);
        if (value.isEmpty()) {
            return;
        }
        Assignment assignment = new Assignment(start, value);
        Assignment earlier = block.assignments.put(key, assignment);
        if (value.stream().anyMatch(part -> part.startsWith("{"))) {
            Assignment elsewhere = listsOfBlocks.put(block.path + key, assignment);
            earlier = earlier == null ? elsewhere : earlier;
        }
        boolean mayKeepEarlier = appends || value.stream().anyMatch(part -> part.startsWith("${"));
        if (earlier != null && !mayKeepEarlier && !earlier.value().equals(value)) {
            warn(String.format(
                            Locale.ROOT,
                            "%s is set on line %d and again on line %d, and only the last value counts; use a list for several values, or",
                            key,
                            earlier.line(),
                            start)
                    + " rename a copied block");
        }
    }

    /** Returns the tokens of a value, without those of its blocks. A block in a list, or after +=, is one token. */
    private List<String> readValue(Block block, String key, boolean appends) {
        List<String> value = new ArrayList<>();
        int openLists = 0;
        boolean startsItem = true;
        for (; !token.isEmpty() && (openLists > 0 || !isAt("\n,}")); advance()) {
            if (token.equals("{")) {
                int from = consumed.length();
                advance();
                if (openLists > 0 || appends) {
                    readBlock(new Block("[" + from + "]."));
                    value.add(consumed.substring(from));
                } else {
                    readBlock(block.blocks.computeIfAbsent(key, name -> new Block(block.path + name + ".")));
                }
                continue;
            }
            if (startsItem && FALSE_QUOTES.indexOf(token.charAt(0)) >= 0) {
                warn(String.format(
                        Locale.ROOT,
                        "%s on line %d starts with a single or typographic quote, which becomes part of the value; use double quotes (\")",
                        key,
                        line));
            } else if (token.endsWith(";")) {
                warn(String.format(
                        Locale.ROOT,
                        "%s on line %d has a ';', which becomes part of the value; remove it, or put it inside double quotes",
                        key,
                        line));
            }
            if (token.equals("[")) {
                openLists++;
            } else if (token.equals("]")) {
                openLists--;
            }
            startsItem = isAt("[,\n");
            value.add(token);
        }
        return value;
    }

    private void warn(String warning) {
        if (warnings.size() < MAX_WARNINGS && !warnings.contains(warning)) {
            warnings.add(warning);
        }
    }
}
