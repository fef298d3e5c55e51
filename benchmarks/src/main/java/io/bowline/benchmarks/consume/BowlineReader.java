// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.Bowline;
import io.bowline.consumer.DrainReport;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.testkit.Patience;

/** Bowline's consumer with its default settings. */
final class BowlineReader {

  private BowlineReader() {}

  /** With this many concurrent handlers. */
  static Reader.Opener opener(String address, int concurrency) {
    return task -> {
      Bowline bowline = Patience.connect(address);
      ReliableConsumer consumer =
          bowline
              .consumer(task.source.topic(), task.source.group())
              .concurrency(concurrency)
              .start(message -> task.handle());
      return () -> {
        DrainReport report = consumer.close(Patience.limit());
        bowline.close();
        if (report.returned() > 0) {
          throw new IllegalStateException("Something was left in memory: " + report);
        }
      };
    };
  }
}
