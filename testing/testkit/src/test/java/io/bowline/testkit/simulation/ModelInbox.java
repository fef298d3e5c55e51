// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.store.RequiredStore;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A member's inbox or version guard, as its consumer sees it. The real ones take their time from a
 * database, so they cannot run in virtual time. What they record is kept by the {@link Partner}.
 */
final class ModelInbox implements Handler, BatchHandler, HandlerStores.Source, RequiredStore {
  private final HandlerStores stores;
  private final BatchHandler work;
  private final BooleanSupplier cutOff;

  ModelInbox(boolean guard, BatchHandler work, BooleanSupplier cutOff) {
    this.cutOff = cutOff;
    this.stores =
        new HandlerStores(
            guard ? HandlerStores.Kind.VERSION_GUARD : HandlerStores.Kind.INBOX,
            null,
            new HandlerStores.Database(
                this, null, HandlerStores.NO_PURGE, (_, _) -> () -> {}, !guard),
            null);
    this.work = work;
  }

  @Override
  public void handle(Received message) throws Exception {
    handle(List.of(message));
  }

  @Override
  public void handle(List<Received> messages) throws Exception {
    HandlerCallContext.registerStores(stores);
    probe();
    if (stores.isVersionGuard()) {
      requireNumberOfSender(messages.getFirst());
    }
    work.handle(messages);
  }

  private static void requireNumberOfSender(Received message) {
    String replayed = message.headers().get(DeadLetterHeaders.REPLAYED_STAMP);
    Optional<Stamp> stamp = replayed == null ? message.stamp() : StampCodec.read(replayed);
    if (stamp.filter(first -> first.source().equals("shop")).isEmpty()) {
      throw new Unprocessable("It has lost the number that its sender gave it");
    }
  }

  @Override
  public HandlerStores stores() {
    return stores;
  }

  @Override
  public String name() {
    return "database";
  }

  @Override
  public void probe() {
    if (cutOff.getAsBoolean()) {
      throw new Postponed("The database is cut off");
    }
  }

  @Override
  public boolean couldOutageExplainStall(StalledConsumerState standstill) {
    return true;
  }
}
