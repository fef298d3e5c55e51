// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.producer.SendException;
import io.bowline.producer.engine.RelayProducer.StartedSend;
import io.bowline.producer.engine.send.NumberUsedException;
import io.bowline.producer.engine.send.SendFuture;
import io.bowline.transport.Receipt;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A message that was passed to the producer.
 *
 * @param producerFuture the producer's future; null if the message did not reach the producer
 * @param keyNumberChecked whether the producer compared the message's key number with the last one
 *     of its key
 */
public record StartedRowSend(
    CompletableFuture<Receipt> result,
    @Nullable SendFuture producerFuture,
    boolean keyNumberChecked) {
  static StartedRowSend of(StartedSend started) {
    return new StartedRowSend(started.result(), started.result(), started.numberChecked());
  }

  public static StartedRowSend failed(Throwable failure) {
    return new StartedRowSend(CompletableFuture.failedFuture(failure), null, false);
  }

  /** Whether the send failed because its key number was already used. */
  public boolean isKeyNumberReuse(@Nullable Throwable failure) {
    return keyNumberChecked
        && failure instanceof SendException send
        && send.getCause() instanceof NumberUsedException;
  }
}
