// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.NamedContestant;
import java.util.List;

/** A broker, and the producers that are compared on it. */
interface SendBenchmarkFixture extends AutoCloseable {

  /** The name and version of the broker. */
  String title();

  /** The comparisons to run on this broker, each with settings that all its contestants share. */
  List<Comparison> comparisons();

  /** Creates an empty topic for the next measurement. */
  String freshTopic(Comparison comparison) throws Exception;

  @Override
  void close();

  /**
   * One comparison of producers under the same workload, which is printed as one table.
   *
   * @param name the title of the table
   * @param awaitsEachConfirm whether the sender waits for each confirm
   */
  record Comparison(
      String name,
      boolean awaitsEachConfirm,
      List<NamedContestant<ProducerUnderTest.Opener>> contestants) {}
}
