// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.engine.Plural;
import io.bowline.move.engine.Placement;
import io.bowline.move.engine.Placement.Owner;
import io.bowline.move.engine.Placement.State;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/** The steps of a move, each of which can be repeated. */
final class Move {
  private final Broker from;
  private final Broker to;
  private final Services services;
  private final MovePlan plan;
  private final Consumer<String> progress;
  private final MovePlan.Request request;
  private final boolean repeated;
  private final List<LetterTransfer> transfers = new ArrayList<>();
  private final List<Finding> findings = new ArrayList<>();
  private final List<Finding> unread = new ArrayList<>();
  private final Set<String> groupsWithLetters = new HashSet<>();

  /** Plans the move by querying the brokers and the stores, and changes nothing. */
  Move(
      MovePlan.Request request,
      Broker from,
      Broker to,
      Services services,
      Consumer<String> progress) {
    this.request = request;
    this.from = from;
    this.to = to;
    this.services = services;
    this.plan = MovePlan.of(request, from, to, services);
    this.repeated = services.allHaveMoved();
    findings.addAll(plan.findings());
    this.progress = progress;
    plan.letters()
        .forEach(
            (topic, groups) ->
                groups.forEach(
                    group ->
                        transfers.add(
                            new LetterTransfer(from, to, topic, group, request.topics()))));
  }

  MovePlan plan() {
    return plan;
  }

  /** Whether an earlier run has moved everything, so that this one checks what is left. */
  boolean isRepeated() {
    return repeated;
  }

  /** What is wrong or could not be checked, as of now. */
  List<Finding> findings() {
    return List.copyOf(findings);
  }

  /** The other topics that the stores or the dead letters show to be on the old broker. */
  Set<String> staying() {
    Set<String> topics = new TreeSet<>();
    services.onOld().forEach(one -> topics.add(one.topic()));
    transfers.forEach(transfer -> topics.addAll(transfer.staying()));
    topics.removeAll(request.topics());
    return topics;
  }

  /** Shows what is to be moved, and changes nothing; returns the number of dead letters. */
  long survey() {
    List<Placement> recorded = services.all();
    for (TopicSpec topic : plan.topics()) {
      progress.accept(
          "Topic %s: %s on %s, %s on %s"
              .formatted(
                  topic.topic(),
                  Plural.of(from.transport().lanes(topic.topic()), "lane"),
                  from,
                  topic.lanes(),
                  to));
      long limit = limit(topic.topic());
      if (limit == Long.MAX_VALUE && !repeated) {
        findings.add(
            Check.notice("message-size", "topic " + topic.topic() + " on " + to)
                .unverifiable(
                    "the broker does not report its limit",
                    "Compare it with your largest messages yourself"));
      }
      if (limit < from.admin().maxMessageBytes(topic.topic()).orElse(0)) {
        progress.accept(
            "  the new broker takes messages only up to %s bytes, which is less than before"
                .formatted(limit));
      }
      for (String group : topic.groups()) {
        boolean stored =
            recorded.stream()
                .map(Placement::owner)
                .anyMatch(Placement.Owner.group(group, topic.topic())::equals);
        if (!stored && request.letterTopics().isEmpty()) {
          findings.add(
              new Finding(
                  Check.warning("dead-letters", "group " + group + " of " + topic.topic()),
                  Finding.Status.UNVERIFIABLE,
                  "no --store knows the group",
                  "Dead letters that it has stay on the old broker.",
                  "Name its --store or its --dead-letters"));
        }
        progress.accept(
            "  group %s: a backlog of %s%s"
                .formatted(
                    group,
                    from.admin().backlog(topic.topic(), group).messages(),
                    stored
                        ? ""
                        : ". No --store knows it: keep its consumers off the new broker until the"
                            + " end, and name its --dead-letters"));
      }
    }
    long letters = 0;
    for (LetterTransfer transfer : transfers) {
      long limit = limit(transfer.topic());
      DeadLetterSummary found =
          transfer.read(
              letter -> {
                if (letter.body().length > limit) {
                  throw tooLarge(
                      "Dead letter " + letter.id() + " in " + transfer.topic(),
                      limit,
                      "replay or discard it");
                }
              });
      progress.accept(
          (found.complete() ? "" : "At least ")
              + Plural.of(found.letters(), "dead letter")
              + " of "
              + transfer);
      if (!transfer.staying().isEmpty()) {
        progress.accept("  those of %s stay with their topics".formatted(transfer.staying()));
      }
      if (found.letters() > 0 || !found.complete()) {
        groupsWithLetters.add(transfer.group());
      }
      if (!found.complete()) {
        unread.add(
            new Finding(
                Check.warning("dead-letters", transfer.toString()),
                Finding.Status.UNVERIFIABLE,
                Objects.toString(found.trouble(), found.end().name()),
                "Not all were counted and measured; the real run fails unless it can move all.",
                ""));
      }
      letters += found.letters();
    }
    progress.accept(
        "Outboxes to hold: "
            + (plan.outboxes().isEmpty() ? "none" : String.join(", ", plan.outboxes())));
    services.onOld().stream()
        .filter(one -> !recorded.contains(one))
        .forEach(
            one ->
                progress.accept(
                    "Topic %s stays on the old broker, where %s uses it"
                        .formatted(one.topic(), one.owner())));
    requireOutboxesFit();
    return letters;
  }

  private long limit(String topic) {
    return to.admin().maxMessageBytes(topic).orElse(Long.MAX_VALUE);
  }

  private void requireOutboxesFit() {
    for (TopicSpec topic : plan.topics()) {
      long limit = limit(topic.topic());
      Optional<String> message = services.largerThan(topic.topic(), limit);
      if (message.isPresent()) {
        throw tooLarge(message.get(), limit, "let it go to the old broker first");
      }
    }
  }

  private IllegalStateException tooLarge(String message, long limit, String otherwise) {
    return new IllegalStateException(
        "%s is larger than the %s bytes that %s takes. Raise that limit, on the broker and in the address, or %s"
            .formatted(message, limit, to, otherwise));
  }

  /** Makes the checks of a dry run that the real run makes by acting. Changes nothing. */
  void rehearse() {
    findings.addAll(unread);
    findings.addAll(repeated ? Leftovers.afterMove(from, plan) : Leftovers.beforeMove(from, plan));
    findings.addAll(new StoreProof(from, plan, services).unasked());
  }

  /**
   * Makes the move, and returns the number of dead letters that have left the old broker.
   *
   * @param timeout of the stores
   */
  long run(Duration quiet, Optional<Duration> longest, Duration timeout, String who)
      throws InterruptedException {
    StoreProof stores = new StoreProof(from, plan, services);
    findings.addAll(stores.confirm(groupsWithLetters, timeout, progress));
    Set<Owner> leaving = stores.mustLeave();
    Drain drain = new Drain(from, plan, services, longest, progress);
    if (repeated) {
      requireNothingLeftBehind(drain);
    }
    plan.create(to);
    try (ReliableProducer producer = to.bowline().producer(Broker.NAME).open()) {
      // The dead letters are copied first, so that a refusal comes before any service is held.
      // That is put off while a store may still be a copy.
      progress.accept(
          "The new broker has the topics"
              + (leaving.isEmpty() ? ". Copying the dead letters" : ""));
      if (leaving.isEmpty()) {
        transfers.forEach(transfer -> transfer.copy(producer));
      }
      if (services.all().stream().noneMatch(one -> one.state() == State.MOVING)) {
        drain.awaitConsumers();
      }
      services.include(request.outboxes(), from.transport()::lanes);
      drain.await(quiet, leaving);
      progress.accept("The old broker has nothing left for the groups " + plan.groups());
      transfers.forEach(transfer -> transfer.copy(producer));
      MovePlan.requireWholeOutboxes(request, from, services); // rows have been added meanwhile
      requireOutboxesFit();
      services.moveDeletedTopics(request.outboxes());
      services.change(one -> one.movedTo(to.identity(), to.transport().lanes(one.topic())));
      progress.accept("Removing the copied dead letters from the old broker");
      return transfers.stream().mapToLong(transfer -> transfer.finish(producer, who)).sum();
    }
  }

  private void requireNothingLeftBehind(Drain drain) {
    long left =
        drain.unfinished(false).stream().mapToLong(DrainProof.Obstacle::messages).max().orElse(0);
    if (left > 0) {
      throw new IllegalStateException(
          "Up to %s arrived on %s since the move. Find their sender with bowline tail. To have them processed, move back, and then move again"
              .formatted(Plural.of(left, "message has", "messages have"), from));
    }
  }
}
