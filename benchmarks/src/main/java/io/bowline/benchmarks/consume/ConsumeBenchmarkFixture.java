// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.measure.NamedContestant;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A broker with messages, and the readers under test. */
interface ConsumeBenchmarkFixture extends AutoCloseable {

  /** The name and version of the broker. */
  String title();

  /** The comparisons to run on this broker, each with settings that all its readers share. */
  List<Comparison> comparisons() throws IOException;

  /** Provides the messages for the next measurement of this reader. */
  ConsumeBenchmarkTask.Source prepareMessages(
      Comparison comparison,
      NamedContestant<ConsumerUnderTest.Opener> reader,
      PreloadedMessages fill)
      throws Exception;

  @Override
  void close() throws IOException;

  /**
   * One comparison of consumers under the same workload, which is printed as one table.
   *
   * @param name the title of the table
   * @param messagesPerMeasuredSecond the number of messages for each second of a measurement
   * @param keyCount the number of keys
   * @param handlerDuration how long a handler waits
   */
  record Comparison(
      String name,
      long messagesPerMeasuredSecond,
      int keyCount,
      Duration handlerDuration,
      List<NamedContestant<ConsumerUnderTest.Opener>> contestants) {}
}
