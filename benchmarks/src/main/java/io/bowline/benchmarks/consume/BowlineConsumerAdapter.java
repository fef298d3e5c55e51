// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.DrainReport;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.testkit.Patience;
import java.util.function.UnaryOperator;

/** Bowline's consumer with its default settings. */
final class BowlineConsumerAdapter {

  private BowlineConsumerAdapter() {}

  static ConsumerUnderTest.Opener opener(String address) {
    return opener(address, consumer -> consumer);
  }

  /** Opens consumers with the given number of concurrent handlers. */
  static ConsumerUnderTest.Opener opener(String address, int concurrency) {
    return opener(address, consumer -> consumer.concurrency(concurrency));
  }

  static ConsumerUnderTest.Opener opener(String address, UnaryOperator<ConsumerBuilder> settings) {
    return task -> {
      Bowline bowline = Patience.connect(address);
      ReliableConsumer consumer =
          settings
              .apply(bowline.consumer(task.topicAndGroup.topic(), task.topicAndGroup.group()))
              .start(_ -> task.handleOneMessage());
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
