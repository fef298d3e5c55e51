// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.message.engine.LostNumbers;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.message.engine.ResentCopies;
import io.bowline.repair.engine.KeptMessages.Kept;
import io.bowline.repair.engine.KeptNumbers.SentNumber;
import io.bowline.report.SentMark.SentChain;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The kept messages that a {@link RepairRequest} names. Confined to one thread. */
public final class RequestedCopies {
  /** The most numbers of a request, since each has a header in memory. */
  private static final int MAX_NUMBERS = 500_000;

  /** The most numbers that one copy closes. A relay repeats a message only after a failure. */
  private static final int MAX_NUMBERS_OF_COPY = 16;

  private final RepairRequest request;
  private final Map<Sender, Map<Kept, List<LostNumbers>>> numbersOfCopies = new HashMap<>();
  private final List<LostNumbers> notKept = new ArrayList<>();
  private final List<LostNumbers> olderThanInbox = new ArrayList<>();

  private RequestedCopies(RepairRequest request) {
    this.request = request;
  }

  /**
   * Looks for the messages in the outboxes of one database. Changes nothing.
   *
   * @throws RepairRefused if the request has expired or is too large, or no outbox keeps its topic
   */
  public static RequestedCopies find(RepairRequest request, List<Sender> senders) {
    if (senders.isEmpty()) {
      throw new RepairRefused(
          "No outbox of this database keeps messages of topic %s: check the topic, and that this is the database of %s"
              .formatted(request.topic(), LogSafeText.formatName(request.source())));
    }
    if (senders.getFirst().kept().queryNowMillis() > request.expires().toEpochMilli()) {
      throw new RepairRefused(
          ("This command has expired at %s, since the inbox may have forgotten what it has"
                  + " processed by now. Ask the team of group %s for the one that bowline gaps"
                  + " prints")
              .formatted(request.expires(), request.group()));
    }
    RequestedCopies copies = new RequestedCopies(request);
    request.lost().forEach(lost -> copies.find(lost, senders));
    return copies;
  }

  private void find(LostNumbers lost, List<Sender> senders) {
    SentChain chain = new SentChain(request.topic(), lost.lane(), request.source(), lost.epoch());
    NumberRangeSet unknown = NumberRangeSet.between(lost.from(), lost.to());
    NumberRangeSet old = new NumberRangeSet();
    for (Sender sender : senders) {
      sender
          .numbers()
          .forEachPageOfChain(
              chain,
              lost.from(),
              lost.to(),
              page -> {
                addPage(sender, lost, page, unknown, old);
                return true;
              });
    }
    unknown.ranges().forEach(range -> notKept.add(lost.withRange(range.from(), range.to())));
    old.ranges().forEach(range -> olderThanInbox.add(lost.withRange(range.from(), range.to())));
  }

  private void addPage(
      Sender sender,
      LostNumbers lost,
      List<SentNumber> page,
      NumberRangeSet unknown,
      NumberRangeSet old) {
    Map<String, List<Kept>> keptById =
        sender.kept().find(page.stream().map(SentNumber::idColumn).toList()).stream()
            .collect(Collectors.groupingBy(Kept::idColumn));
    Map<Kept, List<LostNumbers>> copies =
        numbersOfCopies.computeIfAbsent(sender, _ -> new HashMap<>());
    for (SentNumber sent : page) {
      List<Kept> kept = keptById.getOrDefault(sent.idColumn(), List.of());
      long number = sent.number();
      if (!kept.isEmpty()) {
        unknown.remove(number, number);
      }
      // The message may have taken effect under another number, but never before its append.
      if (kept.stream().anyMatch(one -> one.appendedAt() < request.inboxSince().toEpochMilli())) {
        old.add(number, number);
      } else {
        kept.forEach(one ->
            copies
                .computeIfAbsent(one, _ -> new ArrayList<>(1))
                .add(lost.withRange(number, number)));
      }
    }
    if (copies.size() > MAX_NUMBERS) {
      throw new RepairRefused(
          "More than %d messages are lost, so nothing is resent. Run the command for a part of the numbers at a time, the lowest first"
              .formatted(MAX_NUMBERS));
    }
  }

  /** The messages that can be resent, each with the numbers that its copy closes. */
  public ResendSelection toSelection() {
    ResendSelection selection = new ResendSelection(null);
    numbersOfCopies.forEach((sender, copies) ->
        copies.forEach((kept, numbers) ->
            selection.addReplacing(
                sender,
                kept,
                ReplayGroups.isReplayGroup(request.source()) ? "" : request.source(),
                ResentCopies.formatOriginal(
                    request.source(), numbers.stream().limit(MAX_NUMBERS_OF_COPY).toList()))));
    return selection;
  }

  /** Why some numbers cannot be resent, in whole sentences; empty if all can. */
  public List<String> describeUnavailable() {
    List<String> causes = new ArrayList<>();
    if (!notKept.isEmpty()) {
      causes.add(
          ("No outbox of this database has kept the messages %s of %s to topic %s. They were sent"
                  + " from another database or without an outbox, or their copies have expired.")
              .formatted(
                  LogSafeText.formatList(notKept),
                  LogSafeText.formatName(request.source()),
                  request.topic()));
    }
    if (!olderThanInbox.isEmpty()) {
      causes.add(
          ("The messages %s were appended before %s, since when the inbox of %s has every row, so"
                  + " their copies could take effect a second time.")
              .formatted(
                  LogSafeText.formatList(olderThanInbox), request.inboxSince(), request.group()));
    }
    return causes;
  }
}
