// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

/** Stores an order and announces it, in one transaction. */
interface Orders {
  void place(PlacedOrder order) throws Exception;
}
