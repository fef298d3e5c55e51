// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.AtRisk;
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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A transport that is opened by the first call that may wait for the broker. Calls at the same time
 * share one attempt and its failure, so none waits longer than one attempt. Thread-safe.
 */
public final class LazyTransport implements Transport, AtRisk {
  private final BrokerAddress address;
  private final Supplier<Transport> opener;
  private volatile @Nullable Transport open;
  private @Nullable CompletableFuture<Transport> attempt;
  private boolean closed;

  public LazyTransport(BrokerAddress address, Supplier<Transport> opener) {
    this.address = address;
    this.opener = opener;
  }

  private Transport opened() {
    Transport known = open;
    try {
      return known != null ? known : attempt().get();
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
  private synchronized CompletableFuture<Transport> attempt() {
    if (closed) {
      throw unavailable();
    }
    if (attempt == null || attempt.isCompletedExceptionally()) {
      CompletableFuture<Transport> fresh = new CompletableFuture<>();
      Threads.start("bowline-connect", () -> open(fresh));
      attempt = fresh;
    }
    return attempt;
  }

  private void open(CompletableFuture<Transport> result) {
    try {
      Transport fresh = opener.get();
      if (keep(fresh)) {
        result.complete(fresh);
      } else {
        fresh.close();
      }
    } catch (RuntimeException | Error failure) {
      result.completeExceptionally(failure);
    }
  }

  private synchronized boolean keep(Transport fresh) {
    if (!closed) {
      open = fresh;
    }
    return !closed;
  }

  private synchronized TransportException unavailable() {
    return closed
        ? new TransportException(Verdict.REFUSED, "The connection to " + address + " was closed")
        : new TransportException(Verdict.NOT_STORED, address + " has not been reached yet");
  }

  @Override
  public int lanes(String topic) {
    return opened().lanes(topic);
  }

  @Override
  public void ping(String topic) {
    opened().ping(topic);
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    Transport known = open;
    return known == null ? CompletableFuture.failedFuture(unavailable()) : known.send(message);
  }

  @Override
  public void handOver(Outgoing message, SendCallback callback) {
    Transport known = open;
    if (known == null) {
      callback.failed(unavailable());
    } else {
      known.handOver(message, callback);
    }
  }

  @Override
  public boolean keepsPipelinedOrder() {
    Transport known = open;
    return known != null && known.keepsPipelinedOrder();
  }

  @Override
  public boolean keepsStrictOrder() {
    Transport known = open;
    return known != null && known.keepsStrictOrder();
  }

  @Override
  public boolean keepsOrderAfterRefusal() {
    Transport known = open;
    return known != null && known.keepsOrderAfterRefusal();
  }

  @Override
  public void prepareRuns(String topic, int lane) {
    Transport known = open;
    if (known != null) {
      known.prepareRuns(topic, lane);
    }
  }

  @Override
  public void prepareWithdrawableSends(String topic, int lanes) {
    Transport known = open;
    if (known != null) {
      known.prepareWithdrawableSends(topic, lanes);
    }
  }

  @Override
  public void dropWithdrawnSends() {
    Transport known = open;
    if (known != null) {
      known.dropWithdrawnSends();
    }
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener lanes) {
    return opened().subscribe(spec, lanes);
  }

  /** Producers ask for {@link Growable} on threads that must not wait for the connection. */
  @Override
  public <C> Optional<C> capability(Class<C> type) {
    return open == null && type == Growable.class ? Optional.empty() : opened().capability(type);
  }

  @Override
  public List<String> risks() {
    return AtRisk.of(open);
  }

  @Override
  public BrokerAdmin admin() {
    return opened().admin();
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      if (attempt != null) {
        attempt.completeExceptionally(unavailable());
      }
    }
    Transport known = open;
    if (known != null) {
      known.close();
    }
  }
}
