// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import java.util.concurrent.CompletableFuture;

/** Sends an order to the topic at once, without an outbox. */
interface DirectOrderSender {
  CompletableFuture<?> send(PlacedOrder order);
}
