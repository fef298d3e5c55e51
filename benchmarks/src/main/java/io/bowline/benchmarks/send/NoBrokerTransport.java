// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * A transport without a broker, to measure the cost of the producer alone. It confirms each message
 * at once on the sender's thread, or on a separate thread in the order of sending, as clients do.
 * Thread-safe.
 */
public final class NoBrokerTransport implements Transport {
  private static final int LANES = 8;
  private static final int CONFIRM_BATCH_SIZE = 1024;

  private final LinkedBlockingQueue<UnconfirmedSend> unconfirmedSends = new LinkedBlockingQueue<>();
  private final boolean confirmsImmediately;
  private final Thread confirmThread;

  private record UnconfirmedSend(Outgoing message, CompletableFuture<Receipt> answer) {}

  private NoBrokerTransport(boolean confirmsImmediately) {
    this.confirmsImmediately = confirmsImmediately;
    this.confirmThread = new Thread(this::confirmUntilClosed, "no-broker-confirms");
    confirmThread.setDaemon(true);
  }

  /** Creates a transport that confirms each message before its send returns. */
  public static NoBrokerTransport confirmingImmediately() {
    return new NoBrokerTransport(true);
  }

  /** Confirms on a separate thread, in batches. */
  public static NoBrokerTransport confirmingOnThread() {
    NoBrokerTransport transport = new NoBrokerTransport(false);
    transport.confirmThread.start();
    return transport;
  }

  @Override
  public int lanes(String topic) {
    return LANES;
  }

  @Override
  public boolean keepsPipelinedOrder() {
    return true;
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    if (confirmsImmediately) {
      return CompletableFuture.completedFuture(receiptFor(message));
    }
    CompletableFuture<Receipt> answer = new CompletableFuture<>();
    unconfirmedSends.add(new UnconfirmedSend(message, answer));
    return answer;
  }

  private static Receipt receiptFor(Outgoing message) {
    return new Receipt(message.messageId(), message.topic(), message.lane(), "");
  }

  private void confirmUntilClosed() {
    List<UnconfirmedSend> batch = new ArrayList<>(CONFIRM_BATCH_SIZE);
    try {
      while (true) {
        batch.add(unconfirmedSends.take());
        unconfirmedSends.drainTo(batch, CONFIRM_BATCH_SIZE - 1);
        batch.forEach(each -> each.answer.complete(receiptFor(each.message)));
        batch.clear();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener lanes) {
    throw new UnsupportedOperationException("Nothing is stored here");
  }

  @Override
  public BrokerAdmin admin() {
    return (topic, _) -> new Provisioning(topic.topic(), topic.lanes(), List.of());
  }

  @Override
  public void close() {
    confirmThread.interrupt();
  }
}
