// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

import java.util.List;

/** An environment and the contestants that are measured in it. */
public interface Scenario extends AutoCloseable {

  /** The title of its table. */
  String title();

  /** The contestants; yardsticks first. */
  List<Entry> entries();

  /** A note below the table, created after all turns. */
  default String remark() throws Exception {
    return "";
  }

  @Override
  void close();
}
