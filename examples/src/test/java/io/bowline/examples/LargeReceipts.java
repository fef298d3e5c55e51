// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Four consumers with default settings read a topic; their handlers wait until all are full. */
final class LargeReceipts {
  private static final int CONSUMERS = 4;

  private LargeReceipts() {}

  /** Arguments: address, topic, number of messages of 1 MB. Prints how many were handled. */
  public static void main(String[] arguments) throws InterruptedException {
    int messages = Integer.parseInt(arguments[2]);
    CountDownLatch handled = new CountDownLatch(CONSUMERS * messages);
    CountDownLatch full = new CountDownLatch(1);
    MeterRegistry meters = new SimpleMeterRegistry();
    try (Bowline bowline =
        Bowline.at(arguments[0]).connectTimeout(Patience.connect()).metrics(meters).connect()) {
      List<String> groups = IntStream.range(0, CONSUMERS).mapToObj(i -> "group-" + i).toList();
      for (String group : groups) {
        bowline
            .consumer(arguments[1], group)
            .start(_ -> {
              full.await();
              handled.countDown();
            });
      }
      Patience.until(
          "all hold most of what they may",
          () -> groups.stream().allMatch(group -> isNearlyFull(meters, group, messages)));
      full.countDown();
      boolean done = handled.await(Patience.limit().toSeconds(), TimeUnit.SECONDS);
      System.out.println(done ? "all handled" : handled.getCount() + " left");
    }
  }

  private static boolean isNearlyFull(MeterRegistry meters, String group, int messages) {
    double held = meters.get("bowline.consumer.held.bytes").tag("group", group).gauge().value();
    double bound = meters.get("bowline.consumer.bound.bytes").tag("group", group).gauge().value();
    return held >= 0.75 * Math.min(bound, messages * 1e6);
  }
}
