// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.message.engine.DerivedMessageId;
import io.bowline.repair.engine.Effects.Effect;
import io.bowline.repair.engine.GroupProgress.KnownChain;
import io.bowline.repair.engine.KeptMessages.Append;
import io.bowline.repair.engine.KeptMessages.Kept;
import io.bowline.repair.engine.KeptNumbers.SentNumber;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Finds inbox rows that name an append which their sender does not know, as after its database has
 * lost commits. Confined to one thread.
 */
final class UnknownRowFinder {
  /** How many of a source's newest chains, and of their last numbers, may show its outbox. */
  private static final int CHAINS_TRIED = 100;

  private static final int NUMBERS_TRIED = 200;

  private final Effects effects;
  private final Sender sender;
  private final List<Sender> allSenders;
  private final GroupProgress group;

  /** By how many milliseconds the receiver's clock is ahead of the sender's. */
  private final long receiverLead;

  private final Map<String, Boolean> isOwnBySource = new HashMap<>();

  UnknownRowFinder(
      Effects effects, Sender sender, List<Sender> allSenders, GroupSnapshot snapshot) {
    this.effects = effects;
    this.sender = sender;
    this.allSenders = allSenders;
    this.group = snapshot.progress;
    this.receiverLead = snapshot.beganAt - snapshot.beganAt(sender);
  }

  /** Those of these messages whose inbox rows name another message, which the sender has lost. */
  Set<Kept> findReusedIds(List<Kept> messages, Map<String, Effect> rows) {
    Map<Kept, Effect> suspects = new HashMap<>();
    for (Kept message : messages) {
      Effect row = rows.get(message.id());
      if (row != null && row.namesAppend()) {
        if (row.appendedAt() == message.appendedAt()) {
          isOwnBySource.put(row.source(), true);
        } else {
          suspects.put(message, row);
        }
      }
    }
    suspects.values().removeIf(row -> !isOwn(row.source()));
    if (!suspects.isEmpty()) {
      Set<Append> known = findAppends(suspects.values());
      long wholeSince = sender.findWholeSince();
      suspects
          .values()
          .removeIf(row ->
              row.appendedAt() < wholeSince
                  || known.contains(new Append(row.idColumn(), row.appendedAt())));
    }
    removeThoseSentBefore(suspects);
    return suspects.keySet();
  }

  /** A resend to all groups appends a kept message anew, but its first number stays. */
  private void removeThoseSentBefore(Map<Kept, Effect> suspects) {
    if (suspects.isEmpty()) {
      return;
    }
    Map<String, List<Kept>> byId =
        suspects.keySet().stream().collect(Collectors.groupingBy(Kept::idColumn));
    long since = suspects.values().stream().mapToLong(Effect::appendedAt).min().orElseThrow();
    long applied = suspects.values().stream().mapToLong(Effect::at).max().orElseThrow();
    sender
        .numbers()
        .forEachRecordedBetween(
            since,
            applied - receiverLead + SentNumberFinder.MAX_DISTANCE_MILLIS,
            sent -> {
              for (Kept message : byId.getOrDefault(sent.idColumn(), List.of())) {
                Effect row = suspects.get(message);
                if (row != null
                    && row.appendedAt() <= sent.recordedAt()
                    && sent.recordedAt() < message.appendedAt()) {
                  suspects.remove(message);
                }
              }
            });
  }

  /**
   * Reads the rows of a span of the sender's time.
   *
   * @param keptIds ids that the sender is known to have sent, which need no lookup
   */
  void forEachUnknownRow(
      long since, long until, IdSet keptIds, Progress progress, Consumer<JudgedMessage> visitor) {
    AtomicLong rowsRead = new AtomicLong();
    effects.forEachPage(
        since + receiverLead,
        until + receiverLead,
        page -> {
          for (Effect row : findUnknown(page, keptIds)) {
            visitor.accept(
                new JudgedMessage(
                    MessageVerdict.UNKNOWN_TO_SENDER,
                    row.idColumn(),
                    "",
                    row.at() - receiverLead,
                    null,
                    null,
                    false,
                    false,
                    false));
          }
          progress.show("Comparing inbox rows:", rowsRead.addAndGet(page.size()), 0);
          return true;
        });
  }

  private List<Effect> findUnknown(List<Effect> page, IdSet keptIds) {
    Set<Effect> unknown = new LinkedHashSet<>();
    for (Effect row : page) {
      if (row.namesAppend()
          && !keptIds.contains(row.idColumn())
          && DerivedMessageId.parse(row.idColumn()).isEmpty()
          && isOwn(row.source())) {
        unknown.add(row);
      }
    }
    if (unknown.isEmpty()) {
      return List.of();
    }
    Set<String> known =
        findAppends(unknown).stream().map(Append::idColumn).collect(Collectors.toSet());
    // Read after the lookup, since the purge goes on.
    long wholeSince = sender.findWholeSince();
    return unknown.stream()
        .filter(row -> row.appendedAt() >= wholeSince && !known.contains(row.idColumn()))
        .toList();
  }

  /** Several outboxes may send under one source. */
  private Set<Append> findAppends(Collection<Effect> rows) {
    Set<String> ids = rows.stream().map(Effect::idColumn).collect(Collectors.toSet());
    Set<Append> known = new HashSet<>();
    allSenders.forEach(one -> known.addAll(one.kept().findAppends(ids)));
    return known;
  }

  /** Whether the outbox sends under this source, and the inbox knows its messages by their ids. */
  private boolean isOwn(String source) {
    return isOwnBySource.computeIfAbsent(
        source,
        _ ->
            group.chains().stream()
                .filter(chain -> chain.id().source().equals(source))
                .sorted(Comparator.comparingLong(chain -> -chain.id().epoch()))
                .limit(CHAINS_TRIED)
                .anyMatch(this::hasEffectOfOwnNumber));
  }

  private boolean hasEffectOfOwnNumber(KnownChain chain) {
    KeptNumbers numbers = sender.numbers();
    long last =
        Math.min(
            chain.state().extent().watermark(),
            numbers.findHighestNumber(numbers.keyOf(chain.id()), Long.MAX_VALUE));
    List<SentNumber> sends = new ArrayList<>();
    if (last > 0) {
      numbers.forEachPageOfChain(chain.id(), last - NUMBERS_TRIED, last, sends::addAll);
    }
    return !effects.find(sends.stream().map(SentNumber::idColumn).toList()).isEmpty();
  }
}
