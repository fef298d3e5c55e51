// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.engine.ChangeLog;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Plural;
import io.bowline.message.Message;
import io.bowline.message.engine.AppendOrigin;
import io.bowline.message.engine.ResentCopies;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.repair.engine.GroupResender.ConfirmedCopy;
import io.bowline.repair.engine.KeptMessages.Stored;
import io.bowline.report.SentMark.SentChain;
import io.bowline.transport.engine.Connected;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Sends copies of the selected messages to one group, and records the numbers of the copies. By
 * those, a later comparison sees that a copy was filtered. A caller that has not begun a {@link
 * Reconciliation} first checks {@link RepairConditions#requireBroker}. Confined to one thread.
 */
public final class Resender {
  private static final int MAX_MESSAGES_IN_FLIGHT = 500;
  private static final long MAX_BYTES_IN_FLIGHT = 8 << 20;

  private final GroupResender group;
  private final ResendSelection selection;
  private final Progress progress;
  private final List<CompletableFuture<ConfirmedCopy>> inFlight = new ArrayList<>();
  private long bytesInFlight;
  private long confirmed;
  private long purged;
  private @Nullable String firstFailure;

  /**
   * The result of a resend, which stops after the first copies that fail.
   *
   * @param planned how many messages were to be sent
   * @param purged how many of them were no longer kept
   * @param keysWithNewerMessages the keys whose copies arrive after newer messages
   */
  public record Result(
      long planned,
      long confirmed,
      long purged,
      Optional<String> failure,
      List<String> keysWithNewerMessages) {
    /** The sentence that says which keys get their copies out of order, without a full stop. */
    public String describeOrder() {
      return keysWithNewerMessages.isEmpty()
          ? "No key has had newer messages"
          : "Some copies arrive out of order, since %s had newer messages: %s"
              .formatted(
                  Plural.of(keysWithNewerMessages.size(), "key has", "keys have"),
                  LogSafeText.formatList(keysWithNewerMessages));
    }

    /** Why a resend that was no dry run has not sent all copies; empty if it has. */
    public Optional<String> describeFailure() {
      return confirmed == planned
          ? Optional.empty()
          : Optional.of(
              "Only %d of %s were resent: %s"
                  .formatted(
                      confirmed,
                      Plural.of(planned, "message"),
                      failure.orElse("the others are no longer kept")));
    }
  }

  private Resender(GroupResender group, ResendSelection selection, Progress progress) {
    this.group = group;
    this.selection = selection;
    this.progress = progress;
  }

  /** What a resend would do. Changes nothing. */
  public static Result dryRun(ResendSelection selection) {
    return new Result(
        selection.size(), 0, 0, Optional.empty(), selection.findKeysWithNewerMessages());
  }

  /**
   * Resends the messages of each outbox in the order of their sending, and logs that.
   *
   * @param producerOfSource configures a producer for a source
   * @throws RepairRefused if the numbers of the copies could not be recorded; nothing is sent then
   */
  public static Result resend(
      Function<String, ProducerBuilder> producerOfSource,
      String topic,
      String group,
      ResendSelection selection,
      Progress progress,
      String operator) {
    selection.kept.keySet().forEach(sender -> sender.numbers().requireWritable());
    Result plan = dryRun(selection);
    if (plan.planned == 0) {
      return plan;
    }
    try (GroupResender toGroup = new GroupResender(producerOfSource, topic, group)) {
      Resender resender = new Resender(toGroup, selection, progress);
      resender.sendUnkeptLetters();
      selection.kept.forEach(resender::sendKept);
      ChangeLog.logOperatorAction(
          operator,
          brokerOf(producerOfSource).machine().newClock().instant(),
          "resent %s of outbox %s to group %s of %s"
              .formatted(
                  Plural.of(resender.confirmed, "message"),
                  String.join(", ", selection.senders().stream().map(Sender::outbox).toList()),
                  group,
                  topic));
      return new Result(
          plan.planned,
          resender.confirmed,
          resender.purged,
          Optional.ofNullable(resender.firstFailure),
          plan.keysWithNewerMessages);
    }
  }

  /** The connection behind some producers. */
  public static Connected brokerOf(Function<String, ProducerBuilder> producerOfSource) {
    return ProducerInternals.of(producerOfSource.apply("bowline.repair")).broker();
  }

  private void sendUnkeptLetters() {
    for (String letter : selection.unkeptLetters) {
      if (firstFailure == null) {
        send(readCopy(letter), null);
      }
    }
    awaitAndRecordCopies(null);
  }

  private Optional<Message> readCopy(String letter) {
    return Objects.requireNonNull(selection.letters).readCopy(letter);
  }

  private void sendKept(Sender sender, ResendSelection.OfSender some) {
    some.rows.sort();
    Deque<Optional<Stored>> readAhead = new ArrayDeque<>();
    for (int i = 0; i < some.rows.size() && firstFailure == null; i++) {
      if (readAhead.isEmpty()) {
        int end = Math.min(some.rows.size(), i + MAX_MESSAGES_IN_FLIGHT);
        List<Long> rows = IntStream.range(i, end).mapToObj(some.rows::get).toList();
        readAhead.addAll(sender.kept().readFirst(rows, MAX_BYTES_IN_FLIGHT));
      }
      Optional<Stored> stored = readAhead.remove();
      String letter = some.lettersByRow.get(some.rows.get(i));
      // A letter that was discarded meanwhile has no copy, and is not sent.
      Optional<Message> message = letter == null ? stored.map(Stored::message) : readCopy(letter);
      AppendOrigin origin =
          stored.map(one -> new AppendOrigin(some.source, one.appendedAt())).orElse(null);
      String original = some.originalsByRow.get(some.rows.get(i));
      send(
          message
              .map(one -> original == null ? one : one.header(ResentCopies.ORIGINAL, original))
              .map(one -> one.withAppendOrigin(origin)),
          sender);
    }
    awaitAndRecordCopies(sender);
  }

  private void send(Optional<Message> message, @Nullable Sender sender) {
    if (message.isEmpty()) {
      purged++;
      return;
    }
    inFlight.add(group.send(message.get()));
    bytesInFlight += message.get().body().length;
    if (inFlight.size() == MAX_MESSAGES_IN_FLIGHT || bytesInFlight >= MAX_BYTES_IN_FLIGHT) {
      awaitAndRecordCopies(sender);
    }
    progress.show("Resending:", confirmed + inFlight.size(), selection.size());
  }

  private void awaitAndRecordCopies(@Nullable Sender sender) {
    Map<SentChain, Map<Long, String>> numbers = new HashMap<>();
    for (CompletableFuture<ConfirmedCopy> sent : inFlight) {
      try {
        ConfirmedCopy copy = sent.join();
        numbers
            .computeIfAbsent(copy.chain(), _ -> new HashMap<>())
            .put(copy.number(), copy.messageId());
        confirmed++;
      } catch (CompletionException failed) {
        if (firstFailure == null) {
          firstFailure =
              String.valueOf(Optional.ofNullable(failed.getCause()).orElse(failed).getMessage());
        }
      }
    }
    inFlight.clear();
    bytesInFlight = 0;
    if (sender != null && !numbers.isEmpty()) {
      sender.numbers().record(numbers);
    }
  }
}
