/** The benchmarks, which the scripts in {@code bench/} start. */
@NullMarked
package dev.mqttdq.bench;

import org.jspecify.annotations.NullMarked;
