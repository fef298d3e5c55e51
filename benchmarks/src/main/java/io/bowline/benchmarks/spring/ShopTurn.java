// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * What a service's JVM has done and used in one turn, or in several together.
 *
 * @param cpuNanos processor time, without the JIT compilers
 * @param compilerNanos how long the JIT compilers were at work
 */
record ShopTurn(
    long orders,
    long elapsedNanos,
    long cpuNanos,
    long compilerNanos,
    long allocatedBytes,
    long kafkaRequests) {
  /** Marks a turn among the lines that a JVM prints, to which a profiler may add its own. */
  static final String LINE_PREFIX = "turn ";

  static ShopTurn sumOf(List<ShopTurn> turns) {
    return new ShopTurn(
        turns.stream().mapToLong(ShopTurn::orders).sum(),
        turns.stream().mapToLong(ShopTurn::elapsedNanos).sum(),
        turns.stream().mapToLong(ShopTurn::cpuNanos).sum(),
        turns.stream().mapToLong(ShopTurn::compilerNanos).sum(),
        turns.stream().mapToLong(ShopTurn::allocatedBytes).sum(),
        turns.stream().mapToLong(ShopTurn::kafkaRequests).sum());
  }

  static ShopTurn parse(String line) {
    long[] values = Stream.of(line.split(" ")).skip(1).mapToLong(Long::parseLong).toArray();
    return new ShopTurn(values[0], values[1], values[2], values[3], values[4], values[5]);
  }

  String toLine() {
    return LongStream.of(
            orders, elapsedNanos, cpuNanos, compilerNanos, allocatedBytes, kafkaRequests)
        .mapToObj(Long::toString)
        .collect(Collectors.joining(" ", LINE_PREFIX, ""));
  }

  double ordersPerSecond() {
    return orders * 1e9 / elapsedNanos;
  }

  double cpuMicrosPerOrder() {
    return cpuNanos / 1e3 / orders;
  }

  double compilerMicrosPerOrder() {
    return compilerNanos / 1e3 / orders;
  }

  double bytesPerOrder() {
    return (double) allocatedBytes / orders;
  }
}
