// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Sends the dead letters of one replay, and keeps the later letters of a key behind one that was
 * refused. The replay sends one letter of a key at a time. Confined to the replaying thread.
 */
final class ReplaySender implements AutoCloseable {
  /** The most letters being sent. A crash repeats them, and about as many that were confirmed. */
  static final int MAX_LETTERS_IN_FLIGHT = 100;

  private static final int MAX_REFUSED_KEYS = 10_000;

  private final ReplayRequest request;
  private final LetterRecordUpdater records;
  private final ReplayResultCollector tally;
  private final ReplayRoutePreparer routes;
  private final Connected broker;

  /** One producer for each spelling of the group, which is part of the producer's source. */
  private final Map<String, ReliableProducer> producersByGroup = new HashMap<>();

  private final Set<String> refusedKeys = new HashSet<>();

  ReplaySender(
      Connected broker,
      ReplayRequest request,
      LetterRecordUpdater records,
      ReplayResultCollector tally) {
    this.records = records;
    this.request = request;
    this.tally = tally;
    this.routes = new ReplayRoutePreparer(broker.transport(), request);
    this.broker = broker;
    producersByGroup.put(request.group(), openProducer(request.group()));
  }

  private ReliableProducer openProducer(String group) {
    ProducerBuilder builder = new ProducerBuilder(broker, TopicSpec.replayGroup(group));
    return ProducerInternals.of(builder.window(10_000, 1L << 30)).openWithoutFailureLog();
  }

  private ReliableProducer getOrOpenProducer(String group) {
    return producersByGroup.computeIfAbsent(group, this::openProducer);
  }

  /**
   * Whether the letter belongs to another group that does not need this copy: see {@link
   * ReplayRoutePreparer#isRedundantCopyOfOtherGroup}.
   */
  boolean isRedundantCopyOfOtherGroup(Received letter) {
    return routes.isRedundantCopyOfOtherGroup(letter);
  }

  /**
   * Updates the record of a selected letter. Returns why the run must stop before this letter, if
   * that fails.
   */
  Optional<String> updateRecord(Received letter) {
    return records.update(request, letter);
  }

  /**
   * Returns REPLAYED if a selected letter can be passed to {@link #sendToOriginalTopic}, and
   * otherwise why it stays.
   */
  Fate admitForReplay(Received letter) {
    if (letter.key().filter(refusedKeys::contains).isPresent()) {
      return Fate.KEY_WAITS;
    }
    Optional<TransportException> unroutable = routes.prepareRoute(letter);
    unroutable.ifPresent(tally::recordRefusal);
    return unroutable.isPresent() ? Fate.REFUSED : Fate.REPLAYED;
  }

  /**
   * Sends a dead letter back to its original topic. Where the broker's tag filter could drop it,
   * the group gets a copy that passes every filter. Plain clients cannot select that copy by its
   * tag, so other groups get the usual one.
   */
  CompletableFuture<Receipt> sendToOriginalTopic(Received letter) {
    Message message = request.copyForOriginalTopic(letter);
    ReliableProducer producer = getOrOpenProducer(request.groupAsSpelledBy(letter));
    if (request.isOnlyForGroup(letter)
        || letter.tag().isEmpty()
        || !routes.mayBrokerFilterReplays()) {
      return producer.send(message);
    }
    return producer
        .send(request.restrictToGroup(message, letter))
        .thenCombine(
            producer.send(request.restrictToOtherGroups(message, letter)), (own, _) -> own);
  }

  CompletableFuture<Receipt> sendBackToDeadLetters(Received letter) {
    return getOrOpenProducer(request.group())
        .send(
            routes.haveListenersTheirOwnCopy(letter)
                ? request.copyForWriteBackToReplayOnly(letter)
                : request.copyForWriteBack(letter));
  }

  /**
   * Notes the failure of a send to the original topic.
   *
   * @return true if it is a refusal, after which other keys continue; otherwise the run must stop
   */
  boolean recordIfRefusal(Received letter, @Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    boolean refused = cause instanceof SendException send && send.isRefused();
    if (!refused || (letter.key().isPresent() && refusedKeys.size() >= MAX_REFUSED_KEYS)) {
      return false;
    }
    letter.key().ifPresent(refusedKeys::add);
    tally.recordRefusal(cause);
    return true;
  }

  @Override
  public void close() {
    producersByGroup.values().forEach(producer -> producer.close(Duration.ZERO));
  }
}
