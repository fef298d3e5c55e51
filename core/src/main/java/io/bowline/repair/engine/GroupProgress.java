// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.engine.ChainRetentionPolicy;
import io.bowline.gap.engine.GapStoreAdmin;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.repair.engine.KeptNumbers.SentNumber;
import io.bowline.repair.engine.MessageJudge.NumberState;
import io.bowline.report.SentMark.SentChain;
import io.bowline.report.engine.ChainReconciliation;
import io.bowline.transport.TopicSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** What a group's gap store said at one moment about the numbers of each chain. */
final class GroupProgress {
  /** How many numbers of a chain are looked up together among the filtered ones. */
  private static final int BLOCK_NUMBERS = 8_192;

  private static final int MAX_CACHED_BLOCKS = 128;

  private final Receiver receiver;
  private final List<KnownChain> chains = new ArrayList<>();
  private final Map<Sender, Map<String, KnownChain>> chainsByKey = new HashMap<>();
  private final Map<SentChain, ChainReconciliation> numbersByChain = new HashMap<>();
  private final Map<Block, NumberRangeSet> filteredByBlock = new HashMap<>();
  private final Predicate<Gap> isDismissed;
  private final boolean mayHaveForgottenChains;

  /** A chain of which the group has received a message. */
  record KnownChain(SentChain id, ChainState state) {}

  private record Block(SentChain chain, long first) {}

  private GroupProgress(
      Receiver receiver, Predicate<Gap> isDismissed, Map<Integer, List<ChainState>> lanes) {
    this.receiver = receiver;
    this.isDismissed = isDismissed;
    this.mayHaveForgottenChains =
        lanes.values().stream()
            .anyMatch(states -> states.size() >= ChainRetentionPolicy.MAX_CHAINS_WITHOUT_GAPS);
    lanes.forEach((lane, states) -> {
      for (ChainState state : states) {
        SentChain id = new SentChain(receiver.topic(), lane, state.source(), state.epoch());
        chains.add(new KnownChain(id, state));
      }
    });
  }

  static GroupProgress read(Receiver receiver) {
    // A member closes a dismissed gap later, so dismissals are read first.
    Predicate<Gap> isDismissed =
        GapStoreAdmin.readDismissals(receiver.gaps(), receiver.topic(), receiver.group());
    return new GroupProgress(
        receiver, isDismissed, receiver.gaps().read(receiver.topic(), receiver.group()));
  }

  List<KnownChain> chains() {
    return chains;
  }

  /** Reads the numbers of the copies that were resent to the group, in the chains that it knows. */
  void forEachCopy(KeptNumbers numbers, Consumer<SentNumber> visitor) {
    for (KnownChain chain : chains) {
      if (chain.id.source().equals(TopicSpec.replayGroup(receiver.group()))) {
        numbers.forEachPageOfChain(
            chain.id,
            1,
            Long.MAX_VALUE,
            page -> {
              page.forEach(visitor);
              return true;
            });
      }
    }
  }

  /** When an outbox recorded the oldest number that the group has saved; empty if it has none. */
  OptionalLong findFirstSavedAt(KeptNumbers numbers) {
    LongStream.Builder times = LongStream.builder();
    for (KnownChain chain : chains) {
      ChainState.Extent extent = chain.state.extent();
      numbers.forEachPageOfChain(
          chain.id,
          Math.min(extent.base(), extent.watermark()), // a base may follow the first arrival
          extent.watermark(),
          page -> {
            page.stream().limit(1).forEach(sent -> times.add(sent.recordedAt()));
            return false;
          });
    }
    return times.build().min();
  }

  /** Whether a send was resent to another group. This one finishes its number without a look. */
  boolean isCopyForOtherGroup(Sender sender, SentNumber sent) {
    return chainOf(sender, sent)
        .flatMap(chain -> ReplayGroups.ownerOf(chain.id.source()))
        .filter(owner -> !owner.equals(receiver.group()))
        .isPresent();
  }

  /** The chain of a send, which is known only if the group has received something of it. */
  Optional<KnownChain> chainOf(Sender sender, SentNumber sent) {
    Map<String, KnownChain> known = chainsByKey.get(sender);
    if (known == null) {
      known = new HashMap<>();
      for (KnownChain chain : chains) {
        known.put(sender.numbers().keyOf(chain.id), chain);
      }
      chainsByKey.put(sender, known);
    }
    return Optional.ofNullable(known.get(sent.chainKey()));
  }

  NumberState stateOf(Sender sender, SentNumber sent) {
    KnownChain chain = chainOf(sender, sent).orElse(null);
    if (chain == null) {
      return mayHaveForgottenChains ? NumberState.FORGOTTEN : NumberState.UNSEEN;
    }
    long number = sent.number();
    ChainReconciliation numbers = numbersOf(chain);
    if (!numbers.unfinished().contains(number) && isFiltered(chain.id, number)) {
      return NumberState.FILTERED;
    }
    if (numbers.setAside().contains(number)) {
      return NumberState.SET_ASIDE;
    }
    if (numbers.dismissed().contains(number)) {
      return NumberState.DISMISSED;
    }
    if (numbers.finished().contains(number)) {
      return NumberState.FINISHED;
    }
    if (numbers.lost().contains(number)) {
      return isDismissed.test(gapOf(chain.id, number)) ? NumberState.DISMISSED : NumberState.LOST;
    }
    return numbers.unseen().contains(number) ? NumberState.UNSEEN : NumberState.UNFINISHED;
  }

  private boolean isFiltered(SentChain chain, long number) {
    if (filteredByBlock.size() > MAX_CACHED_BLOCKS) {
      filteredByBlock.clear();
    }
    return filteredByBlock
        .computeIfAbsent(
            new Block(chain, number - number % BLOCK_NUMBERS),
            block ->
                receiver
                    .effects()
                    .findFilteredNumbers(chain, block.first, block.first + BLOCK_NUMBERS - 1))
        .contains(number);
  }

  /**
   * How many numbers an outbox had sent in a chain up to a time that are neither finished nor in a
   * reported gap. A lost one stays unfinished after its repair, so applied ones do not count.
   */
  long countUnfinished(KnownChain chain, KeptNumbers numbers, long recordedUpTo) {
    AtomicLong count = new AtomicLong();
    for (var range : numbersOf(chain).unfinished().ranges()) {
      numbers.forEachPageOfChain(
          chain.id,
          range.from(),
          range.to(),
          page -> {
            List<String> ids =
                page.stream()
                    .filter(sent -> sent.recordedAt() <= recordedUpTo)
                    .map(SentNumber::idColumn)
                    .toList();
            Set<String> applied = receiver.effects().find(ids).keySet();
            count.addAndGet(ids.stream().filter(id -> !applied.contains(id)).count());
            return ids.size() == page.size();
          });
    }
    return count.get();
  }

  private ChainReconciliation numbersOf(KnownChain chain) {
    return numbersByChain.computeIfAbsent(
        chain.id,
        _ -> ChainReconciliation.of(NumberRangeSet.between(1, Long.MAX_VALUE - 1), chain.state));
  }

  private Gap gapOf(SentChain id, long number) {
    Gap.Chain chain =
        new Gap.Chain(id.topic(), receiver.group(), id.source(), id.epoch(), id.lane());
    return new Gap(chain, number, number, List.of(), Instant.EPOCH, Gap.State.GAP);
  }
}
