package dev.mqttdq.login;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A bounded queue with one FIFO per network, served round-robin. When it is full, the last element of the longest FIFO
 * is evicted, so a network that floods it delays and evicts only its own requests. Thread-safe.
 */
final class FairQueue<T> {

    private final int capacity;
    private final Map<String, Deque<T>> lines = new LinkedHashMap<>();
    private int size;

    FairQueue(int capacity) {
        this.capacity = capacity;
    }

    /** Adds an element, and returns the evicted one, if any, which may be the new element. */
    synchronized Optional<T> add(String network, T element) {
        lines.computeIfAbsent(network, first -> new ArrayDeque<>()).add(element);
        size++;
        if (size <= capacity) {
            return Optional.empty();
        }
        size--;
        // The longest FIFO has several elements, unless there are as many networks as the capacity.
        Map.Entry<String, Deque<T>> longest = lines.entrySet().stream()
                .max(Comparator.comparingInt(line -> line.getValue().size()))
                .orElseThrow();
        T last = longest.getValue().removeLast();
        if (longest.getValue().isEmpty()) {
            lines.remove(longest.getKey());
        }
        return Optional.of(last);
    }

    /** Removes the first element of the next FIFO, round-robin; empty if the queue is empty. */
    synchronized Optional<T> poll() {
        Iterator<Map.Entry<String, Deque<T>>> roundRobin = lines.entrySet().iterator();
        if (!roundRobin.hasNext()) {
            return Optional.empty();
        }
        Map.Entry<String, Deque<T>> next = roundRobin.next();
        String network = next.getKey();
        Deque<T> line = next.getValue();
        roundRobin.remove();
        T first = line.remove();
        if (!line.isEmpty()) {
            lines.put(network, line);
        }
        size--;
        return Optional.of(first);
    }
}
