// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.producer.Order;
import io.bowline.producer.Outcome;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.producer.SendReport;
import io.bowline.testkit.engine.SendLedger;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.transport.Receipt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends test messages through one producer, and records each send and its outcome in a ledger. Nine
 * of ten messages have one of several keys, selected by a random seed; the others have none. Only
 * one thread sends at a time.
 */
public final class SendScenario {
  private static final int BODY_CHARS = 100;

  private final BrokerTestEnvironment env;
  private final TopicAndGroups topicAndGroups;
  private final ReliableProducer producer;
  private final int keyCount;
  private final Random random;
  private final SendLedger ledger;
  private final List<String> unexpectedResults = new CopyOnWriteArrayList<>();
  private final String idPrefix = BrokerTestEnvironment.uniqueTopicName() + "-";
  private volatile int totalSendLimit;
  private volatile boolean stopped;
  private volatile @Nullable Throwable senderFailure;

  /** The number of keys, the random seed and the producer's order. */
  public record KeySettings(int count, long seed, Order order) {}

  public SendScenario(
      BrokerTestEnvironment env,
      TopicAndGroups topicAndGroups,
      ReliableProducer producer,
      KeySettings keys) {
    this.env = env;
    this.topicAndGroups = topicAndGroups;
    this.producer = producer;
    this.keyCount = keys.count();
    this.random = new Random(keys.seed());
    this.ledger = new SendLedger(keys.order());
  }

  public SendLedger ledger() {
    return ledger;
  }

  /** Sends this many messages as fast as possible. */
  public void send(int count) {
    for (int i = 0; i < count; i++) {
      sendOne();
    }
  }

  private synchronized void sendOne() {
    int number = ledger.calls();
    String id = idPrefix + number;
    String key = random.nextInt(10) == 0 ? null : "k" + random.nextInt(keyCount);
    String start = "m" + number + " of " + key + " ";
    String text = start + "x".repeat(Math.max(0, BODY_CHARS - start.length()));
    Message message = Message.to(topicAndGroups.topic()).id(id).text(text);
    ledger.called(id, key, text);
    CompletableFuture<Receipt> answer = producer.send(key == null ? message : message.key(key));
    var _ = answer.whenComplete((receipt, failure) -> onSendCompleted(id, receipt, failure));
  }

  private void onSendCompleted(String id, @Nullable Receipt receipt, @Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof SendException ended) {
      ledger.ended(id, ended.outcome());
    } else if (receipt != null && receipt.messageId().equals(id)) {
      ledger.ended(id, Outcome.CONFIRMED);
    } else {
      unexpectedResults.add("send of " + id + " ended with " + receipt + " and " + failure);
      ledger.ended(id, Outcome.UNKNOWN);
    }
  }

  /**
   * Starts sending on a separate thread: at most this many messages a second, and no more in total
   * than {@link #allowSendsUpTo} permits. The thread ends after the total.
   */
  public Thread startSending(int total, int perSecond) {
    Thread thread = new Thread(() -> sendPaced(total, 1_000_000_000L / perSecond), "send-scenario");
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  private void sendPaced(int total, long intervalNanos) {
    try {
      long due = System.nanoTime();
      while (!stopped && ledger.calls() < total) {
        long now = System.nanoTime();
        if (ledger.calls() >= totalSendLimit || due - now > 0) {
          LockSupport.parkNanos(intervalNanos);
        } else {
          sendOne();
          due = Math.max(due + intervalNanos, now - 20 * intervalNanos);
        }
      }
    } catch (RuntimeException | Error e) {
      senderFailure = e;
    }
  }

  public void allowSendsUpTo(int total) {
    totalSendLimit = total;
  }

  /** Ends the thread of {@link #startSending} soon. */
  void stopSending() {
    stopped = true;
  }

  /** Waits until this many sends were called. */
  public void awaitSendCalls(int calls) {
    awaitUnlessSenderFails(calls + " calls of send", () -> ledger.calls() >= calls);
  }

  /** Waits until this many sends are confirmed. */
  public void awaitConfirmed(int confirmedCount) {
    awaitUnlessSenderFails(
        confirmedCount + " confirmed sends",
        () -> ledger.count(Outcome.CONFIRMED) >= confirmedCount);
  }

  /**
   * Waits until one more send is confirmed, or until all permitted sends have been made and have
   * completed.
   */
  public void awaitAnotherConfirmed() {
    int before = ledger.count(Outcome.CONFIRMED);
    awaitUnlessSenderFails(
        "one confirmed send more than " + before,
        () ->
            ledger.count(Outcome.CONFIRMED) > before
                || (ledger.calls() >= totalSendLimit && ledger.unended() == 0));
  }

  /** Sends until this many in total are confirmed, whatever the results of the others. */
  public void sendUntilConfirmed(int confirmedCount) {
    awaitUnlessSenderFails(
        confirmedCount + " confirmed sends",
        () -> {
          sendOne();
          return ledger.count(Outcome.CONFIRMED) >= confirmedCount;
        });
  }

  /** Waits until every send has ended, at most this long. */
  public void awaitAllCompleted(Duration timeout) {
    if (!env.becomesTrueWithin(timeout, () -> ledger.unended() == 0)) {
      throw new AssertionError("Some sends did not end within " + timeout + ": " + ledger);
    }
  }

  private void awaitUnlessSenderFails(String description, BooleanSupplier condition) {
    env.await(description, () -> senderFailure != null || condition.getAsBoolean(), () -> ledger);
    Throwable failure = senderFailure;
    if (failure != null) {
      throw new AssertionError("Sending broke: " + failure, failure);
    }
  }

  public SendReport closeProducer(Duration timeout) {
    return producer.close(timeout);
  }

  /** Closes the producer, reads the topic, and compares it with the ledger. */
  public void closeAndVerifyLedger(SentMessageReader reader, Duration closeTimeout) {
    closeAndVerifyLedger(() -> reader.readIntoLedger(topicAndGroups, ledger), closeTimeout);
  }

  /**
   * Closes the producer, adds the messages that arrived to the ledger, and fails if they contradict
   * the outcomes of the sends.
   */
  public void closeAndVerifyLedger(Runnable recordArrivals, Duration closeTimeout) {
    SendReport report = producer.close(closeTimeout);
    awaitAllCompleted(env.awaitTimeout());
    recordArrivals.run();
    List<String> findings = new ArrayList<>(ledger.findings());
    findings.addAll(unexpectedResults);
    assertEquals(List.of(), findings, () -> "findings; " + ledger);
    assertEquals(
        List.of(
            (long) ledger.count(Outcome.CONFIRMED),
            (long) ledger.count(Outcome.REJECTED),
            (long) ledger.count(Outcome.UNKNOWN)),
        List.of(report.confirmed(), report.rejected(), report.unknown()),
        "the report of close beside what the futures said");
    report
        .closing()
        .forEach(each ->
            assertEquals(
                each.outcome(), ledger.outcome(each.messageId()), "of " + each.messageId()));
  }
}
