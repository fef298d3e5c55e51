// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.id.IdBlock;
import io.bowline.id.IdBlocks;
import java.util.concurrent.atomic.AtomicLong;

/** Reserves blocks of numbers in memory, for tests; they are unique in this JVM. Thread-safe. */
public final class InMemoryIdBlocks implements IdBlocks {
  private final AtomicLong nextNumber = new AtomicLong(1);

  /** Creates a counter that starts at 1. */
  public InMemoryIdBlocks() {}

  @Override
  public IdBlock reserve(int maxNumbers) {
    return new IdBlock(nextNumber.getAndAdd(maxNumbers), maxNumbers);
  }
}
