// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

/** Stores an order and announces it, in one transaction. */
interface ShopOrderService {
  void place(PlacedOrder order) throws Exception;
}
