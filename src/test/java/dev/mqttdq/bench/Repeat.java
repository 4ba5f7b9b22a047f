package dev.mqttdq.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Runs a benchmark several times and merges its Markdown tables. Uses only the JDK, because it is launched as a source
 * file.
 */
final class Repeat {

    private static final Pattern NUMBER = Pattern.compile("NaN|(\\d{1,3}(,\\d{3})+|\\d+)(\\.\\d+)?");

    private Repeat() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        if (args.length < 2 || !args[0].matches("\\d?[13579]")) {
            System.err.println("Usage: bench/repeat <odd number of runs> <command> [arguments]");
            System.exit(2);
        }
        List<List<String>> runs = new ArrayList<>();
        while (runs.size() < Integer.parseInt(args[0])) {
            runs.add(tableRows(List.of(args).subList(1, args.length)));
        }
        System.out.printf("%nMedian and range of %d runs:%n%n", runs.size());
        merge(runs).forEach(System.out::println);
    }

    private static List<String> tableRows(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        List<String> rows = new ArrayList<>();
        try (BufferedReader output = process.inputReader()) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                System.out.println(line);
                if (line.startsWith("|")) {
                    rows.add(line);
                }
            }
        }
        if (process.waitFor() != 0) {
            throw new IOException(command + " exited with " + process.exitValue());
        }
        return rows;
    }

    /** Replaces each number that differs between the runs with its median and range. */
    static List<String> merge(List<List<String>> runs) {
        if (runs.stream()
                        .map(rows -> NUMBER.matcher(String.join("\n", rows)).replaceAll("0"))
                        .distinct()
                        .count()
                > 1) {
            throw new IllegalArgumentException("the runs printed different tables");
        }
        return IntStream.range(0, runs.get(0).size())
                .mapToObj(
                        row -> mergeRow(runs.stream().map(rows -> rows.get(row)).toList()))
                .toList();
    }

    private static String mergeRow(List<String> rows) {
        var numbers = rows.stream()
                .map(row ->
                        NUMBER.matcher(row).results().map(MatchResult::group).iterator())
                .toList();
        return NUMBER.matcher(rows.get(0)).replaceAll(match -> {
            List<String> sorted = numbers.stream()
                    .map(row -> row.next())
                    .sorted(Comparator.comparingDouble(number -> Double.parseDouble(number.replace(",", ""))))
                    .toList();
            String min = sorted.get(0);
            String max = sorted.get(sorted.size() - 1);
            return min.equals(max) ? min : "%s (%s–%s)".formatted(sorted.get(sorted.size() / 2), min, max);
        });
    }
}
