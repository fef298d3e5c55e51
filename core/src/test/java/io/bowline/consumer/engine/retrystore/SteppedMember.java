// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.KeyScheduler;
import io.bowline.consumer.engine.scheduling.ReadyKeyDispatcher;
import io.bowline.consumer.retrystore.TroubledRetryStore;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.Leased;
import io.bowline.retrystore.RetryQueues.Limits;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.StoredMessage;
import io.bowline.retrystore.StoredMessage.Content;
import io.bowline.retrystore.engine.RetryEnvelopeCodec;
import io.bowline.transport.ManualMachine;
import io.bowline.transport.ScriptedSubscription.Written;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * A member's use of a retry store without handler threads. The test acts as the handler, and moves
 * the time.
 */
final class SteppedMember implements AutoCloseable {
  static final Duration HOUR = Duration.ofHours(1);
  static final Wait DUE = new Wait(Optional.of(Duration.ZERO), "");

  final TroubledRetryStore store = new TroubledRetryStore();
  final RetryQueues otherMember = store.intact.queues("orders", "billing");
  final ManualMachine machine = new ManualMachine();
  final ConsumerMessageBuffer messageBuffer = new ConsumerMessageBuffer();
  final KeyQueueOperations queueOperations =
      new KeyQueueOperations(
          new KeyScheduler(1),
          new ReadyKeyDispatcher(() -> 100, false),
          new HandlerThreadPool(Machine.REAL, "test", 1, Thread::new));

  /** The texts of the messages that may be acknowledged to the broker. */
  final List<String> acknowledged = new CopyOnWriteArrayList<>();

  /** The texts of the stored messages that were counted as processed. */
  final List<String> counted = new CopyOnWriteArrayList<>();

  final RetryStoreComponents components;
  final RetryKeyCacheLoader keyLoader;

  /** The store has room for 3 keys, 1 of them parked, and 5 messages; 2 keys are leased at once. */
  SteppedMember() {
    RetryStoreSettings settings =
        new RetryStoreSettings(store, Duration.ZERO, 3, 5, 1, HOUR, _ -> "");
    SteadyClock clock = machine.newClock();
    components =
        new RetryStoreComponents(
            "billing",
            settings,
            store.queues("orders", "billing"),
            new RetryStoreMonitor("test", settings, store.keys("orders", "billing"), clock),
            () -> new Limits(2, 3, 1 << 20),
            new ScriptedTransport(),
            new CallAdmissionGate(
                "test",
                new CallLimits(1, 1, CallLimits.NO_RATE_LIMIT),
                null,
                null,
                clock::nanos,
                queueOperations.threads()::runAfter),
            machine,
            clock,
            removed -> counted.add(removed.message.text()),
            _ -> {});
    keyLoader = new RetryKeyCacheLoader(components.queues(), components.state(), clock);
  }

  /** Lets time pass for the member and for the store. */
  void pass(Duration time) {
    machine.advance(time);
    store.advance(time);
  }

  /** The first letter of a text is its key, and "-" means none. */
  private static Written delivery(int lane, String text) {
    String key = text.startsWith("-") ? null : text.substring(0, 1);
    return new Written(lane, key, Map.of(), text.getBytes(UTF_8), text);
  }

  /** A message arrives from the broker. */
  InFlightMessage arrive(int lane, String text) {
    Written delivery = delivery(lane, text);
    InFlightMessage message =
        new InFlightMessage(
            delivery,
            messageBuffer.getOrCreateLane(lane),
            delivery.asReceived(),
            _ -> acknowledged.add(text));
    messageBuffer.addArrived(message);
    return message;
  }

  static Content content(String text) {
    Written delivery = delivery(0, text);
    return new Content(
        delivery.asReceived().id(),
        RetryEnvelopeCodec.encode(delivery, _ -> new byte[0]),
        delivery.body(),
        0,
        0);
  }

  /** Another member stores messages of one key, which are due at once. */
  void storeElsewhere(int lane, String... texts) {
    storeElsewhere(
        lane, texts[0].substring(0, 1), Stream.of(texts).map(SteppedMember::content).toList());
  }

  void storeElsewhere(int lane, String key, List<Content> messages) {
    List<Append> appends = List.of(new Append(key, messages, DUE));
    if (otherMember.append(lane, OptionalLong.empty(), appends).isEmpty()) {
      otherMember.claim(lane);
      otherMember.append(lane, OptionalLong.empty(), appends);
    }
  }

  /** Another member leases what is due, handles it and removes it; returns how many keys. */
  int handleElsewhere() {
    List<Leased> due = otherMember.lease(7, HOUR, new Limits(100, 100, 1 << 20));
    for (Leased key : due) {
      List<Long> rows = key.messages().stream().map(StoredMessage::row).toList();
      otherMember.update(HOUR, List.of(new Progress(key.id(), 7, rows, List.of(), null, DUE)));
    }
    return due.size();
  }

  StoredKeys keys() {
    return store.intact.keys("orders", "billing");
  }

  List<String> stored(String key) {
    return keys().messages(key, 100).stream()
        .map(row -> new String(row.content().body(), UTF_8))
        .toList();
  }

  /** Takes the queues that were passed to the handlers since the last call. */
  List<KeyQueue> takeReady() {
    return Stream.generate(() -> queueOperations.readyKeys().takeNextQueue(false))
        .takeWhile(Objects::nonNull)
        .toList();
  }

  /** Fails a call of the store. */
  static void timeOut() {
    throw new IllegalStateException("the statement timed out");
  }

  @Override
  public void close() {
    queueOperations.threads().stop();
  }
}
