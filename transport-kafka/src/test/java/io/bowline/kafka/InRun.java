// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;
import java.util.concurrent.CompletableFuture;

/** The callback of a message that an outbox relay sends in a run. */
public final class InRun implements SendCallback {
  final CompletableFuture<Receipt> result = new CompletableFuture<>();

  @Override
  public void confirmed(Receipt receipt) {
    result.complete(receipt);
  }

  @Override
  public void failed(TransportException failure) {
    result.completeExceptionally(failure);
  }

  @Override
  public boolean isInRun() {
    return true;
  }
}
