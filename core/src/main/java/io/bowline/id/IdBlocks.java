// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

/**
 * Reserves numbers, each only once, for all processes that share a counter.
 *
 * <p>Implementations are thread-safe, limit their own waits, and throw if they cannot do something.
 * Reserved numbers that are not used are lost. The kit {@code IdBlocksConformance} of the testkit
 * checks implementations.
 */
@FunctionalInterface
public interface IdBlocks {

  /**
   * Reserves consecutive numbers that were never reserved before and are higher than all that this
   * object reserved.
   *
   * @param maxCount from 1 to 1,000,000; the result may have fewer, but at least one
   * @throws RuntimeException if that failed; the numbers may be reserved all the same, and are then
   *     lost
   */
  IdBlock reserve(int maxCount);
}
