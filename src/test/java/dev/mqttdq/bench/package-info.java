/** Tools that the benchmarks share. */
@NullMarked
package dev.mqttdq.bench;

import org.jspecify.annotations.NullMarked;
