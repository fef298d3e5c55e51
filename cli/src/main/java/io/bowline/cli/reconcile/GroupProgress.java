// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.ChainRetentionPolicy;
import io.bowline.gap.engine.GapStoreAdmin;
import io.bowline.jdbc.engine.reconcile.KeptNumbers;
import io.bowline.jdbc.engine.reconcile.KeptNumbers.SentNumber;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.report.SentMark.SentChain;
import io.bowline.report.engine.ChainReconciliation;
import io.bowline.transport.TopicSpec;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** What a group's gap store said at one moment about the numbers of each chain. */
final class GroupProgress {
  private final Map<String, KnownChain> chainsByKey = new HashMap<>();
  private final Map<String, ChainReconciliation> numbersByChainKey = new HashMap<>();
  private final Predicate<Gap> isDismissed;
  private final String group;
  private boolean mayHaveForgottenChains;

  /** A chain of which the group has received a message. */
  record KnownChain(SentChain id, ChainState state) {}

  GroupProgress(GapStore store, KeptNumbers numbers, String topic, String group) {
    this.group = group;
    // A member closes a dismissed gap later, so dismissals are read first.
    this.isDismissed = GapStoreAdmin.readDismissals(store, topic, group);
    store
        .read(topic, group)
        .forEach(
            (lane, states) -> {
              mayHaveForgottenChains |=
                  states.size() >= ChainRetentionPolicy.MAX_CHAINS_WITHOUT_GAPS;
              for (ChainState state : states) {
                SentChain id = new SentChain(topic, lane, state.source(), state.epoch());
                chainsByKey.put(numbers.keyOf(id), new KnownChain(id, state));
              }
            });
  }

  Collection<KnownChain> chains() {
    return chainsByKey.values();
  }

  /** Reads the numbers of the copies that were resent to the group, in the chains that it knows. */
  void forEachCopy(KeptNumbers numbers, Consumer<SentNumber> visitor) {
    for (KnownChain chain : chains()) {
      if (chain.id.source().equals(TopicSpec.replayGroup(group))) {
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

  /** The lane of a send, which is known only if the group has received something of its chain. */
  OptionalInt laneOf(SentNumber sent) {
    KnownChain chain = chainsByKey.get(sent.chainKey());
    return chain == null ? OptionalInt.empty() : OptionalInt.of(chain.id.lane());
  }

  /** Judges one send of a message that has no inbox row and was not seen waiting. */
  Verdict judge(SentNumber sent, WaitingMessages waiting) {
    KnownChain chain = chainsByKey.get(sent.chainKey());
    Verdict ifUnfinished =
        waiting.mayHoldUnseen(laneOf(sent)) ? Verdict.UNDECIDED : Verdict.MISSING;
    if (chain == null) {
      return mayHaveForgottenChains ? Verdict.UNDECIDED : ifUnfinished;
    }
    ChainReconciliation numbers =
        numbersByChainKey.computeIfAbsent(
            sent.chainKey(),
            key ->
                ChainReconciliation.of(NumberRangeSet.between(1, Long.MAX_VALUE - 1), chain.state));
    long number = sent.number();
    if (numbers.deadLetteredOrShed().contains(number)) {
      return Verdict.SET_ASIDE;
    }
    if (numbers.voided().contains(number)) {
      return Verdict.DISMISSED;
    }
    if (numbers.processed().contains(number)) {
      return Verdict.PASSED;
    }
    if (numbers.missing().contains(number)) {
      return isDismissed.test(gapOf(chain.id, number)) ? Verdict.DISMISSED : Verdict.MISSING;
    }
    return numbers.unverified().contains(number) ? Verdict.UNDECIDED : ifUnfinished;
  }

  private Gap gapOf(SentChain id, long number) {
    Gap.Chain chain = new Gap.Chain(id.topic(), group, id.source(), id.epoch(), id.lane());
    return new Gap(chain, number, number, List.of(), Instant.EPOCH, Gap.State.GAP);
  }
}
