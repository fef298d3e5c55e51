// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.repair.Store;
import io.bowline.cli.find.Place.State;
import io.bowline.cli.repair.GroupCopies;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.gap.Gap;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.message.Stamp;
import io.bowline.repair.engine.JudgedMessage;
import io.bowline.repair.engine.MessageVerdict;
import io.bowline.repair.engine.Progress;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.Reconciliation;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.Sender;
import io.bowline.report.SentMark.SentChain;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Says what became of the found messages in each group, by what the stores record: the repair
 * engine judges for a group with an inbox, and for any other its gaps do. Confined to one thread.
 */
final class RecordedOutcomes {
  private final SearchFindings findings;
  private final List<StoreSearch> stores;
  private final List<Reader> readers = new ArrayList<>();

  /** A group of the topic, as a database that knows it spells both. */
  private record Reader(StoreSearch store, Receiver receiver, boolean hasInbox) {}

  RecordedOutcomes(SearchFindings findings, List<StoreSearch> stores) {
    this.findings = findings;
    this.stores = stores;
  }

  /** Finds the groups that the databases know, which a broker such as RabbitMQ may not list. */
  List<String> findGroups() {
    for (StoreSearch store : stores) {
      if (store.isUsableDatabase() && !findings.messageIds().isEmpty()) {
        findings
            .attempt("the groups in " + store.name.label(), Set.of(), () -> findReaders(store))
            .ifPresent(readers::addAll);
      }
    }
    return readers.stream().map(one -> one.receiver.group()).toList();
  }

  private List<Reader> findReaders(StoreSearch store) {
    return JdbcRepair.findGroups(store.database()).stream()
        .filter(one -> findings.topicNamesInStores().contains(one.topic()))
        .map(one -> JdbcRepair.openReceiver(store.database(), one.topic(), one.group()))
        .map(one -> new Reader(store, one, one.effects().findCompleteSince().isPresent()))
        .toList();
  }

  /**
   * Must be called last, since it adds only what no other place has said.
   *
   * @param groups those that each sent message gets a line for
   */
  void addToFindings(@Nullable Bowline bowline, Collection<String> groups) {
    Map<String, List<Sighting>> byId = findings.sightingsById();
    findings.revise(one -> reviseIfRecordedLetter(one, byId.getOrDefault(one.id(), List.of())));
    for (Reader reader : readers) {
      if (bowline != null && reader.hasInbox) {
        judge(bowline, reader);
      }
      searchGaps(reader.store, reader.receiver.topic(), reader.receiver.group());
    }
    for (String group : groups) {
      stores.stream()
          .filter(store -> store.store.kind() == Store.Kind.REDIS)
          .forEach(store -> searchGaps(store, findings.topic, group));
      addUnknownOutcomes(group);
    }
  }

  /** The broker's letter says more than its record, which also outlasts a replay. */
  private @Nullable Sighting reviseIfRecordedLetter(Sighting record, List<Sighting> sameId) {
    if (!(record.place() instanceof Place.DeadLetter letter) || letter.recordedIn() == null) {
      return record;
    }
    List<Sighting> others = sameId.stream().filter(one -> !one.equals(record)).toList();
    List<Place> places =
        others.stream().filter(one -> isOf(letter.group(), one)).map(Sighting::place).toList();
    if (places.stream().anyMatch(Place.DeadLetter.class::isInstance)
        && (record.content().version() == null
            || others.stream()
                .anyMatch(one -> one.content().checksum() == record.content().checksum()))) {
      return null;
    }
    boolean wasReplayed =
        places.stream()
            .anyMatch(one ->
                one.state() == State.APPLIED
                    || (one.state() == State.WAITING && one.replays() > 0));
    return wasReplayed && letter.state() == State.DEAD_LETTER
        ? record.in(letter.in(State.REPLAYED))
        : record;
  }

  private void judge(Bowline bowline, Reader reader) {
    String group = reader.receiver.group();
    Set<String> kept = findings.idsWith(one -> one.place().state() == State.KEPT);
    Set<String> recorded =
        findings.idsWith(one ->
            one.place() instanceof Place.DeadLetter letter
                && letter.state() == State.DEAD_LETTER
                && reader.store.name.equals(letter.recordedIn())
                && isOf(group, one));
    if (kept.isEmpty() && recorded.isEmpty()) {
      return;
    }
    findings.searchPart(
        "the verdicts of group %s in %s".formatted(group, reader.store.name.label()),
        Set.of(),
        () -> {
          List<Sender> senders = findSenders(reader.receiver.topic());
          Reconciliation run;
          try {
            run = open(bowline, reader.receiver, senders);
          } catch (RepairRefused incomparable) {
            if (Collections.disjoint(kept, idsWithoutOutcome(group))) {
              return;
            }
            throw incomparable;
          }
          senders.forEach(
              sender -> run.judgeIds(sender, kept, judged -> addIfNews(reader, judged)));
          if (!kept.containsAll(recorded)) {
            run.judgeOtherLetters(judged -> {
              if (recorded.contains(judged.id())) {
                addIfNews(reader, judged);
              }
            });
          }
        });
  }

  private Reconciliation open(Bowline bowline, Receiver receiver, List<Sender> senders) {
    Progress limits = (_, _, _) -> findings.reader.failIfCancelledOrLate();
    return Reconciliation.begin(
        GroupCopies.connectionOf(bowline),
        receiver,
        senders,
        new Reconciliation.Options(false, false, limits, null));
  }

  private List<Sender> findSenders(String topic) {
    return stores.stream()
        .filter(StoreSearch::isUsableDatabase)
        .flatMap(store -> JdbcRepair.findSenders(store.database(), topic).stream())
        .toList();
  }

  private void addIfNews(Reader reader, JudgedMessage judged) {
    String group = reader.receiver.group();
    MessageVerdict verdict = judged.verdict();
    // The engine does not know dedupe stores, nor the ids that a group takes from a header.
    Set<State> sayingAsMuch =
        switch (verdict) {
          case REUSED_ID -> Set.of();
          case ON_ITS_WAY ->
              Set.of(State.APPLIED, State.WAITING, State.RETRYING, State.RETRY_PARKED);
          case SET_ASIDE -> Set.of(State.APPLIED, State.DEAD_LETTER);
          case DISCARDED -> Set.of(State.APPLIED, State.DISCARDED);
          default -> Set.of(State.APPLIED);
        };
    if (findings
        .idsWith(one -> isOf(group, one) && sayingAsMuch.contains(one.place().state()))
        .contains(judged.id())) {
      return;
    }
    State state =
        verdict.severity() == MessageVerdict.Severity.LOSS ? State.MISSING : State.NOT_APPLIED;
    findings.addRecord(
        verdict == MessageVerdict.APPLIED
            ? new Place.Processed(reader.store.name, "inbox", group, "")
            : new Place.Judged(
                "inbox in " + reader.store.name.label(), group, state, verdict, verdict.label()),
        judged.id(),
        null);
  }

  /** The sent messages that a group has at most acknowledged. */
  private Set<String> idsWithoutOutcome(String group) {
    Set<String> ids = findings.sentIds();
    ids.removeAll(
        findings.idsWith(one -> isOf(group, one) && one.place().state() != State.ACKNOWLEDGED));
    return ids;
  }

  private void searchGaps(StoreSearch store, String topic, String group) {
    Set<String> ids = idsWithoutOutcome(group);
    if (!ids.isEmpty()) {
      String where = "gaps in " + store.name.label();
      Place missing =
          new Place.Judged(where, group, State.MISSING, null, "in a gap that the group reports");
      findings
          .attempt(where, Set.of(), () -> selectLost(ids, group, readGaps(store, topic, group)))
          .ifPresent(lost -> lost.forEach(id -> findings.addRecord(missing, id, null)));
    }
  }

  private static List<Gap> readGaps(StoreSearch store, String topic, String group) {
    try {
      return store.store.gaps(saved -> saved.gaps(topic, group)).stream()
          .filter(gap -> gap.state() == Gap.State.GAP)
          .toList();
    } catch (UnreadableTable unreadable) {
      if (unreadable.isMissing()) {
        return List.of();
      }
      throw unreadable;
    }
  }

  /** A message is lost if a gap has its number, and the group has read no other copy of it. */
  private Set<String> selectLost(Set<String> ids, String group, List<Gap> gaps) {
    Set<String> lost = findings.idsWith(one -> isInGap(one, gaps));
    if (!gaps.isEmpty()) {
      for (Sender sender : findSenders(gaps.getFirst().chain().topic())) {
        for (Gap gap : gaps) {
          Gap.Chain of = gap.chain();
          sender
              .numbers()
              .forEachPageOfChain(
                  new SentChain(of.topic(), of.lane(), of.source(), of.epoch()),
                  gap.from(),
                  gap.to(),
                  page -> {
                    findings.reader.failIfCancelledOrLate();
                    page.stream()
                        .map(sent -> sent.idColumn())
                        .filter(ids::contains)
                        .forEach(lost::add);
                    return true;
                  });
        }
      }
    }
    lost.retainAll(ids);
    lost.removeAll(findings.idsWith(one -> isOf(group, one) && !isInGap(one, gaps)));
    return lost;
  }

  private static boolean isInGap(Sighting copy, List<Gap> gaps) {
    Stamp stamp = copy.inTopic() == null ? null : copy.inTopic().stamp();
    var number = stamp == null ? null : stamp.lane();
    return stamp != null
        && number != null
        && gaps.stream()
            .anyMatch(gap ->
                gap.chain().source().equals(stamp.source())
                    && gap.chain().epoch() == stamp.epoch()
                    && gap.chain().lane() == number.lane()
                    && gap.from() <= number.sequence()
                    && number.sequence() <= gap.to());
  }

  /** Without a line, a group that has lost a message would look like one that has handled it. */
  private void addUnknownOutcomes(String group) {
    Set<String> ids = findings.sentIds();
    ids.removeAll(findings.idsWith(one -> isOf(group, one)));
    boolean hasInbox =
        readers.stream()
            .anyMatch(
                one -> one.hasInbox && findings.spellings.areSame(group, one.receiver.group()));
    String why =
        hasInbox ? "its inbox has no record of it" : "no searched store has an inbox of this group";
    ids.forEach(
        id -> findings.addRecord(new Place.Judged("-", group, State.UNKNOWN, null, why), id, null));
    if (!ids.isEmpty() && !hasInbox) {
      findings.recordUnchecked(
          "what group %s did with messages that the broker does not show".formatted(group), why);
    }
  }

  private boolean isOf(String group, Sighting one) {
    String holder = one.place().group();
    return holder != null && findings.spellings.areSame(group, holder);
  }
}
