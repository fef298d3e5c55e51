// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.engine.Plural;
import io.bowline.move.engine.Placement;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** The steps of a move, each of which can be repeated. */
final class Move {
  private final Broker from;
  private final Broker to;
  private final Services services;
  private final MovePlan plan;
  private final Consumer<String> progress;
  private final List<LetterTransfer> transfers = new ArrayList<>();

  Move(Broker from, Broker to, Services services, MovePlan plan, Consumer<String> progress) {
    this.from = from;
    this.to = to;
    this.services = services;
    this.plan = plan;
    this.progress = progress;
    plan.letters()
        .forEach(
            (topic, groups) ->
                groups.forEach(group -> transfers.add(new LetterTransfer(from, to, topic, group))));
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

  /** Returns the number of dead letters that have left the old broker. */
  long run(Set<String> namedOutboxes, Duration quiet, Optional<Duration> longest, String who)
      throws InterruptedException {
    Drain drain = new Drain(from, plan, services, progress);
    if (services.allHaveMoved()) {
      requireNothingLeftBehind(drain);
    }
    plan.create(to);
    try (ReliableProducer producer = to.bowline().producer(Broker.NAME).open()) {
      // First, so that a refusal comes before any service is held.
      progress.accept("The new broker has the topics. Copying the dead letters");
      transfers.forEach(transfer -> transfer.copy(producer));
      services.include(namedOutboxes, from.transport()::lanes);
      drain.await(quiet, longest);
      progress.accept("Every group has everything that the old broker held");
      transfers.forEach(transfer -> transfer.copy(producer));
      requireOutboxesFit();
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
