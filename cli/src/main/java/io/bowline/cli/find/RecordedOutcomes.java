// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.find.Place.State;
import io.bowline.cli.repair.Store;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.dedupe.DedupeKey;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.gap.Gap;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.message.Stamp;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisDedupeStore;
import io.bowline.repair.engine.GroupRepair;
import io.bowline.repair.engine.JudgedMessage;
import io.bowline.repair.engine.KeptNumbers.SentNumber;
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
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says what became of the found messages in each group, by what the stores record: the repair
 * engine judges for a group with an inbox, and for any other its gaps do. Confined to one thread.
 */
final class RecordedOutcomes {
  private final SearchFindings findings;
  private final List<DatabaseSearch> databases;
  private final Map<Place.StoreName, Store> stores;
  private final List<Reader> readers = new ArrayList<>();

  /** A group of the topic, as a database that knows it spells both. */
  private record Reader(Place.StoreName store, Receiver receiver, boolean hasInbox) {}

  /**
   * @param stores all stores, including the databases
   */
  RecordedOutcomes(
      SearchFindings findings, List<DatabaseSearch> databases, Map<Place.StoreName, Store> stores) {
    this.findings = findings;
    this.databases = databases;
    this.stores = stores;
  }

  /** Must be called last, since it adds only what no other place has said. */
  void addToFindings(@Nullable Bowline bowline, Collection<String> listedGroups) {
    Set<String> knownGroups = findGroups(listedGroups);
    // Inboxes and dedupe stores can be read only by group and message id.
    Set<String> ids = findings.idsToLookUpInStores();
    Set<String> names = new TreeSet<>(findings.spellings.inStores(knownGroups));
    databases.forEach(search -> search.searchProcessedIds(findings, names, ids));
    stores.forEach((name, store) -> searchUnlessSql(name, store, names, ids));
    findings.reviseLetters(this::reviseIfRecorded);
    for (Reader reader : readers) {
      if (bowline != null && reader.hasInbox) {
        judge(bowline, reader);
      }
      searchGaps(reader.store, reader.receiver.topic(), reader.receiver.group());
    }
    // A store still knows a group that was removed from the broker.
    (listedGroups.isEmpty() ? knownGroups : listedGroups).forEach(this::addUnknownOutcomes);
    if (!stores.isEmpty() && knownGroups.isEmpty() && !findings.messageIds().isEmpty()) {
      findings.recordUnchecked(
          "inboxes and dedupe stores", "no group of the topic is known. Give --group");
    }
  }

  /** Adds the groups that other places know, which a broker such as RabbitMQ may not list. */
  private Set<String> findGroups(Collection<String> listed) {
    for (DatabaseSearch search : databases) {
      if (search.isReachable() && !findings.messageIds().isEmpty()) {
        findings
            .attempt("the groups in " + search.store.label(), Set.of(), () -> findReaders(search))
            .ifPresent(readers::addAll);
      }
    }
    Set<String> groups = new TreeSet<>(listed);
    readers.forEach(one -> groups.add(one.receiver.group()));
    findings
        .sightings()
        .flatMap(one -> Stream.ofNullable(one.place().group()))
        .forEach(groups::add);
    return groups;
  }

  private List<Reader> findReaders(DatabaseSearch search) {
    return JdbcRepair.findGroups(search.database).stream()
        .filter(one -> findings.topicNamesInStores().contains(one.topic()))
        .map(one -> JdbcRepair.openReceiver(search.database, one.topic(), one.group()))
        .map(one -> new Reader(search.store, one, one.effects().findCompleteSince().isPresent()))
        .toList();
  }

  private void searchUnlessSql(
      Place.StoreName name, Store store, Set<String> groups, Set<String> ids) {
    if (store.kind() == Store.Kind.MONGODB) {
      findings.recordIncomplete(Evidence.PROCESSED_IDS);
      findings.recordUnchecked(
          "outboxes and inbox in " + name.label(), "this command does not search MongoDB");
    } else if (store.kind() == Store.Kind.REDIS) {
      Runnable search = () -> searchRedis(name, store.redisAddress(), groups, ids);
      findings.searchPart(
          "dedupe store in " + name.label(), Set.of(Evidence.PROCESSED_IDS), search);
      groups.forEach(group -> searchGaps(name, findings.topic, group));
    }
  }

  private void searchRedis(
      Place.StoreName name, String address, Set<String> groups, Set<String> ids) {
    List<String> topics = findings.topicNamesInStores();
    try (RedisAccess redis = WrongUsage.wrapIllegalArgument(() -> RedisAccess.connect(address))) {
      RedisDedupeStore dedupe = RedisDedupeStore.in(redis);
      for (String group : groups) {
        for (String id : ids) {
          if (topics.stream().anyMatch(one -> dedupe.isDone(new DedupeKey(one, group, id)))) {
            findings.addProcessed(name, "dedupe store", group, id, null);
          }
        }
      }
    }
  }

  /** The broker's letter says more than its record, which also outlasts a replay. */
  private @Nullable Sighting reviseIfRecorded(Sighting record, Place.DeadLetter letter) {
    if (letter.recordedIn() == null) {
      return record;
    }
    List<Sighting> others =
        findings.sightingsOf(record.id()).filter(one -> !one.equals(record)).toList();
    boolean hasOtherBody =
        record.content().version() != null
            && others.stream()
                .noneMatch(one -> one.content().checksum() == record.content().checksum());
    State state = letter.state();
    for (Place place :
        others.stream().filter(one -> isOf(letter.group(), one)).map(Sighting::place).toList()) {
      if (place instanceof Place.DeadLetter other && other.recordedIn() == null && !hasOtherBody) {
        return null;
      }
      if (place.state() == State.APPLIED
          || (place.state() == State.WAITING && place.replays() > 0)) {
        state = State.REPLAYED;
      }
    }
    return letter.state() == State.DISCARDED ? record : record.in(letter.in(state));
  }

  private void judge(Bowline bowline, Reader reader) {
    String group = reader.receiver.group();
    Set<String> kept = findings.idsWith(one -> one.place().state() == State.KEPT);
    Set<String> recorded =
        findings.idsWith(one ->
            one.place() instanceof Place.DeadLetter letter
                && letter.state() == State.DEAD_LETTER
                && reader.store.equals(letter.recordedIn())
                && isOf(group, one));
    if (kept.isEmpty() && recorded.isEmpty()) {
      return;
    }
    findings.searchPart(
        "the verdicts of group %s in %s".formatted(group, reader.store.label()),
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
    return new GroupRepair(bowline::producer, receiver, senders)
        .beginJudging(new Reconciliation.Options(false, false, limits, null));
  }

  private List<Sender> findSenders(String topic) {
    return databases.stream()
        .filter(DatabaseSearch::isReachable)
        .flatMap(search -> JdbcRepair.findSenders(search.database, topic).stream())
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
        .sightingsOf(judged.id())
        .anyMatch(one -> isOf(group, one) && sayingAsMuch.contains(one.place().state()))) {
      return;
    }
    State state =
        verdict.severity() == MessageVerdict.Severity.LOSS ? State.MISSING : State.NOT_APPLIED;
    findings.addRecord(
        verdict == MessageVerdict.APPLIED
            ? new Place.Processed(reader.store, "inbox", group, "")
            : new Place.Judged(
                "inbox in " + reader.store.label(), group, state, verdict, verdict.label()),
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

  private void searchGaps(Place.StoreName store, String topic, String group) {
    Set<String> ids = idsWithoutOutcome(group);
    if (!ids.isEmpty()) {
      String where = "gaps in " + store.label();
      Place missing =
          new Place.Judged(where, group, State.MISSING, null, "in a gap that the group reports");
      findings
          .attempt(where, Set.of(), () -> selectLost(ids, group, readGaps(store, topic, group)))
          .ifPresent(lost -> lost.forEach(id -> findings.addRecord(missing, id, null)));
    }
  }

  private List<Gap> readGaps(Place.StoreName name, String topic, String group) {
    try {
      return Objects.requireNonNull(stores.get(name))
          .gaps(saved -> saved.gaps(topic, group))
          .stream()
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
    Predicate<List<SentNumber>> collector =
        page -> {
          findings.reader.failIfCancelledOrLate();
          page.stream().map(SentNumber::idColumn).filter(ids::contains).forEach(lost::add);
          return true;
        };
    for (Sender sender :
        gaps.isEmpty() ? List.<Sender>of() : findSenders(gaps.getFirst().topic())) {
      gaps.forEach(gap ->
          sender.numbers().forEachPageOfChain(chainOf(gap), gap.from(), gap.to(), collector));
    }
    lost.retainAll(ids);
    lost.removeAll(findings.idsWith(one -> isOf(group, one) && !isInGap(one, gaps)));
    return lost;
  }

  private static SentChain chainOf(Gap gap) {
    return new SentChain(
        gap.topic(), gap.chain().lane(), gap.chain().source(), gap.chain().epoch());
  }

  private static boolean isInGap(Sighting copy, List<Gap> gaps) {
    Stamp stamp = copy.inTopic() == null ? null : copy.inTopic().stamp();
    var number = stamp == null ? null : stamp.lane();
    return stamp != null
        && number != null
        && gaps.stream()
            .anyMatch(gap ->
                chainOf(gap)
                        .equals(
                            new SentChain(
                                gap.topic(), number.lane(), stamp.source(), stamp.epoch()))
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
