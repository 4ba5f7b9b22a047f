package dev.mqttdq.bench;

/** With {@code BENCH_SMOKE=true}, a benchmark runs at a tiny size. That shows that it works, and measures nothing. */
final class Scale {

    private static final boolean SMOKE = Boolean.parseBoolean(System.getenv("BENCH_SMOKE"));

    private Scale() {}

    static int of(int full, int smoke) {
        return SMOKE ? smoke : full;
    }
}
