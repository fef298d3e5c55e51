// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.Threads;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Growable;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A transport that is opened by the first call that may wait for the broker. Calls at the same time
 * share one attempt and its failure, so none waits longer than one attempt. Thread-safe.
 */
public final class LazyTransport implements Transport {
  private final BrokerAddress address;
  private final Supplier<Transport> opener;
  private volatile @Nullable Transport delegate;
  private @Nullable CompletableFuture<Transport> connectAttempt;
  private boolean closed;

  public LazyTransport(BrokerAddress address, Supplier<Transport> opener) {
    this.address = address;
    this.opener = opener;
  }

  private Transport awaitTransport() {
    Transport known = delegate;
    try {
      return known != null ? known : joinOrStartConnectAttempt().get();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new TransportException(
          Verdict.NOT_STORED, "Connecting to " + address + " was interrupted", interrupted);
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof Error error) {
        throw error;
      }
      throw failed.getCause() instanceof RuntimeException why ? why : TransportException.of(failed);
    }
  }

  /**
   * Connects on a thread of its own, so that an interrupt or the closing ends a caller's wait at
   * once.
   */
  private synchronized CompletableFuture<Transport> joinOrStartConnectAttempt() {
    if (closed) {
      throw unavailableError();
    }
    if (connectAttempt == null || connectAttempt.isCompletedExceptionally()) {
      CompletableFuture<Transport> fresh = new CompletableFuture<>();
      Threads.start("bowline-connect", () -> openTransport(fresh));
      connectAttempt = fresh;
    }
    return connectAttempt;
  }

  private void openTransport(CompletableFuture<Transport> result) {
    try {
      Transport fresh = opener.get();
      if (adoptUnlessClosed(fresh)) {
        result.complete(fresh);
      } else {
        fresh.close();
      }
    } catch (RuntimeException | Error failure) {
      result.completeExceptionally(failure);
    }
  }

  private synchronized boolean adoptUnlessClosed(Transport openedTransport) {
    if (!closed) {
      delegate = openedTransport;
    }
    return !closed;
  }

  private synchronized TransportException unavailableError() {
    return closed
        ? new TransportException(Verdict.REFUSED, "The connection to " + address + " was closed")
        : new TransportException(Verdict.NOT_STORED, address + " has not been reached yet");
  }

  @Override
  public int lanes(String topic) {
    return awaitTransport().lanes(topic);
  }

  @Override
  public int countLanes(String topic) {
    return awaitTransport().countLanes(topic);
  }

  @Override
  public void ping(String topic) {
    awaitTransport().ping(topic);
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    Transport known = delegate;
    return known == null ? CompletableFuture.failedFuture(unavailableError()) : known.send(message);
  }

  @Override
  public void handOver(Outgoing message, SendCallback callback) {
    Transport known = delegate;
    if (known == null) {
      callback.failed(unavailableError());
    } else {
      known.handOver(message, callback);
    }
  }

  @Override
  public boolean keepsPipelinedOrder() {
    Transport known = delegate;
    return known != null && known.keepsPipelinedOrder();
  }

  @Override
  public boolean keepsStrictOrder() {
    Transport known = delegate;
    return known != null && known.keepsStrictOrder();
  }

  @Override
  public boolean keepsOrderAfterRefusal() {
    Transport known = delegate;
    return known != null && known.keepsOrderAfterRefusal();
  }

  @Override
  public void prepareRuns(String topic, int lane) {
    Transport known = delegate;
    if (known != null) {
      known.prepareRuns(topic, lane);
    }
  }

  @Override
  public void prepareWithdrawableSends(String topic, int lanes) {
    Transport known = delegate;
    if (known != null) {
      known.prepareWithdrawableSends(topic, lanes);
    }
  }

  @Override
  public void dropWithdrawnSends() {
    Transport known = delegate;
    if (known != null) {
      known.dropWithdrawnSends();
    }
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener laneListener) {
    return awaitTransport().subscribe(spec, laneListener);
  }

  /**
   * Waits for the connection, and returns its capability. Only {@link Growable} is reported as
   * absent until then, since producers ask for it on threads that must not wait.
   */
  @Override
  public <C> Optional<C> capability(Class<C> type) {
    return delegate == null && type == Growable.class
        ? Optional.empty()
        : awaitTransport().capability(type);
  }

  @Override
  public BrokerAdmin admin() {
    return awaitTransport().admin();
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      if (connectAttempt != null) {
        connectAttempt.completeExceptionally(unavailableError());
      }
    }
    Transport known = delegate;
    if (known != null) {
      known.close();
    }
  }
}
