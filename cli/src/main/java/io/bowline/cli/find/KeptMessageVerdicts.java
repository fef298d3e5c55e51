// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.repair.engine.GroupRepair;
import io.bowline.repair.engine.JudgedMessage;
import io.bowline.repair.engine.MessageVerdict;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.Reconciliation;
import io.bowline.repair.engine.Sender;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * Asks the repair engine what has become of the kept messages that a search has found, in each
 * group whose inbox does not have them. Confined to one thread.
 */
final class KeptMessageVerdicts {
  private final SearchFindings findings;
  private final List<StoreSearch> stores;
  private final List<Sighting> kept;
  private final List<Inbox> inboxes = new ArrayList<>();

  private record Inbox(Place.StoreName store, Receiver receiver) {}

  /** Must be created after the outboxes were searched. */
  KeptMessageVerdicts(SearchFindings findings, List<StoreSearch> stores) {
    this.findings = findings;
    this.stores = stores;
    this.kept = findings.sightings().filter(one -> one.place() instanceof Place.Kept).toList();
  }

  /** Finds the groups to judge, which a broker such as RabbitMQ may not list. */
  List<String> findGroupsWithInbox() {
    if (!kept.isEmpty()) {
      for (StoreSearch store : stores) {
        store
            .database()
            .flatMap(database ->
                findings.attempt(
                    "the groups in " + store.name.label(),
                    Set.of(),
                    () -> findInboxes(store.name, database)))
            .ifPresent(inboxes::addAll);
      }
    }
    return inboxes.stream().map(inbox -> inbox.receiver.group()).toList();
  }

  private List<Inbox> findInboxes(Place.StoreName store, DataSource database) {
    return JdbcRepair.findGroups(database).stream()
        .filter(one -> findings.topicNamesInStores().contains(one.topic()))
        .map(one -> JdbcRepair.openReceiver(database, one.topic(), one.group()))
        .filter(receiver -> receiver.effects().findCompleteSince().isPresent())
        .map(receiver -> new Inbox(store, receiver))
        .toList();
  }

  /** Must be called last, since it adds only what no other place has said. */
  void addToFindings(Bowline bowline) {
    for (Inbox inbox : inboxes) {
      String group = inbox.receiver.group();
      List<Sighting> unapplied =
          kept.stream()
              .filter(one -> placesOf(one.id(), group).noneMatch(Place.Processed.class::isInstance))
              .toList();
      if (!unapplied.isEmpty()) {
        findings.searchPart(
            "the verdicts of group %s in %s".formatted(group, inbox.store.label()),
            Set.of(),
            () -> judge(bowline, inbox, unapplied));
      }
    }
  }

  private void judge(Bowline bowline, Inbox inbox, List<Sighting> messages) {
    String topic = inbox.receiver.topic();
    Map<Place.Kept, Sender> senders = new HashMap<>();
    for (StoreSearch store : stores) {
      store.database().stream()
          .flatMap(database -> JdbcRepair.findSenders(database, topic).stream())
          .forEach(sender -> senders.put(new Place.Kept(store.name, sender.outbox()), sender));
    }
    Reconciliation run =
        new GroupRepair(bowline::producer, inbox.receiver, List.copyOf(senders.values()))
            .beginJudging(Reconciliation.Options.UNATTENDED);
    senders.forEach((outbox, sender) ->
        run.judgeIds(
            sender,
            messages.stream()
                .filter(one -> one.place().equals(outbox))
                .map(Sighting::id)
                .distinct()
                .toList(),
            judged -> addIfNews(inbox, judged)));
  }

  private void addIfNews(Inbox inbox, JudgedMessage judged) {
    String group = inbox.receiver.group();
    Place.Judged place = new Place.Judged(inbox.store, group, judged.verdict());
    boolean isAlarming = judged.verdict().severity().compareTo(MessageVerdict.Severity.DOUBT) >= 0;
    if (placesOf(judged.id(), group).noneMatch(known -> !isAlarming || known.equals(place))) {
      Optional<String> key = Optional.of(judged.key()).filter(name -> !name.isEmpty());
      findings.add(
          new Sighting(
              judged.verdict() == MessageVerdict.APPLIED
                  ? new Place.Processed(inbox.store, true, group, null)
                  : place,
              judged.id(),
              key,
              null,
              Sighting.Content.NONE));
    }
  }

  private Stream<Place> placesOf(String id, String group) {
    return findings
        .sightings()
        .filter(one -> one.id().equals(id))
        .map(Sighting::place)
        .filter(place -> group.equals(place.group()));
  }
}
