package dev.mqttdq.config.source;

import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.value.MemoryBudget;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Refuses a text that would exhaust the parser's memory or time. It estimates the cost in a simple scan that works for
 * both HOCON and YAML, without parsing.
 */
final class InputLimits {

    /** The measured peak memory of the parsers and the binder, for each character, separator and word of a text. */
    private static final long CHARACTER_BYTES = 8;

    private static final long SEPARATOR_BYTES = 200;
    private static final long WORD_BYTES = 350;

    /**
     * The most keys of a block that may start with the same element. HOCON merges those one by one, which takes
     * quadratic time.
     */
    static final int MAX_REPEATED_KEYS = 5_000;

    /** The most dots in a key or value. Each dot of a key nests one level deeper. */
    private static final int MAX_DOTS = 1_000;

    private static final Pattern TOKEN = Pattern.compile(
            "(?<separator>\\R|[,\\[{}])|(?<word>\"[^\"\\n]*+\"|[^\\s,\\[\\]{}\"=:.]++)(?<parent>\\.|[ \\t]*+\\{)?");

    private static final String USERS = "; put many users into listener.password_file";

    private InputLimits() {}

    /**
     * The memory that parsing a text may use: half of the heap that the service itself does not need. The other half is
     * for the active configuration and for messages.
     */
    private static long available(MemoryBudget budget) {
        return Math.max(budget.heapBytes() - MemoryBudget.requiredHeap(0, 0), budget.heapBytes() / 4) / 2;
    }

    /** The maximum size of a text, whatever it holds. */
    static long maxBytes(MemoryBudget budget) {
        return Math.min(RegularFile.MAX_BYTES, available(budget) / CHARACTER_BYTES);
    }

    static String tooLarge(MemoryBudget budget) {
        long settings = available(budget) / (SEPARATOR_BYTES + 2 * WORD_BYTES + 80 * CHARACTER_BYTES);
        return "is too large: with a heap of " + (budget.heapBytes() >> 20) + " MB, the limit is "
                + (maxBytes(budget) >> 10) + " KB or about " + settings + " settings" + USERS + ", or raise -Xmx";
    }

    /** Why the text must not be parsed; empty if it may be. */
    static Optional<String> problem(String text, MemoryBudget budget) {
        long left = available(budget) - text.length() * CHARACTER_BYTES;
        if (text.length() > maxBytes(budget)) {
            return Optional.of(tooLarge(budget));
        }
        if (hasTooManyDots(text)) {
            return Optional.of("has a key or value with more than " + MAX_DOTS + " dots");
        }
        Deque<Map<String, Integer>> outer = new ArrayDeque<>();
        Map<String, Integer> parents = new HashMap<>();
        for (Matcher token = TOKEN.matcher(text); left >= 0 && token.find(); ) {
            left -= token.start("word") < 0 ? SEPARATOR_BYTES : WORD_BYTES;
            boolean startsKey = token.start("parent") >= 0 && isAtStartOfField(text, token.start());
            if (startsKey && parents.merge(token.group("word"), 1, Integer::sum) > MAX_REPEATED_KEYS) {
                return Optional.of("has more than " + MAX_REPEATED_KEYS
                        + " keys that start alike; write them in one block" + USERS);
            }
            char last = text.charAt(token.end() - 1);
            if (last == '{') {
                outer.push(parents);
                parents = new HashMap<>();
            } else if (last == '}' && !outer.isEmpty()) {
                parents = outer.pop();
            }
        }
        return left >= 0 ? Optional.empty() : Optional.of(tooLarge(budget));
    }

    private static boolean isAtStartOfField(String text, int position) {
        int before = position - 1;
        while (before >= 0 && " \t\r".indexOf(text.charAt(before)) >= 0) {
            before--;
        }
        return before < 0 || "\n,{".indexOf(text.charAt(before)) >= 0;
    }

    private static boolean hasTooManyDots(String text) {
        int dots = 0;
        for (int i = 0; i < text.length() && dots <= MAX_DOTS; i++) {
            char next = text.charAt(i);
            if (next == '.') {
                dots++;
            } else if (next == '\n' || next == '\r' || next == ',') {
                dots = 0;
            }
        }
        return dots > MAX_DOTS;
    }
}
