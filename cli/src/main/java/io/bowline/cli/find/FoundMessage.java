// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.find.MessageMatcher.Fit;
import io.bowline.cli.find.Place.State;
import io.bowline.cli.find.Sighting.Version;
import io.bowline.repair.engine.MessageVerdict;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A message that a search has found, with its way and what each step of that means. Immutable. */
public final class FoundMessage {
  /** Matches by id or key come first and those by a header last, each with the newest first. */
  public static final Comparator<FoundMessage> BEST_FIRST =
      Comparator.comparing(FoundMessage::fit).thenComparing(FoundMessage::firstSeen).reversed();

  public final String topic;
  public final String id;

  /** Each place that has it, by group and state. */
  public final List<Sighting> sightings;

  private final Set<Evidence> searched;

  /**
   * What a step means, for people.
   *
   * @param level "good", "warn", "bad" or "none"
   */
  public record Meaning(String label, String level, String detail) {}

  FoundMessage(String topic, String id, Stream<Sighting> sightings, Set<Evidence> searched) {
    this.topic = topic;
    this.id = id;
    this.sightings =
        sightings
            .sorted(
                Comparator.comparing(
                        (Sighting one) -> Objects.requireNonNullElse(one.place().group(), ""))
                    .thenComparing(one -> one.place().state()))
            .toList();
    this.searched = searched;
  }

  /** A message of which no place has a copy was found by its id. */
  private Fit fit() {
    return sightings.stream()
        .map(Sighting::content)
        .filter(content -> content.version() != null)
        .map(Sighting.Content::fit)
        .max(Comparator.naturalOrder())
        .map(best -> best == Fit.NONE ? Fit.BODY : best)
        .orElse(Fit.EXACT);
  }

  /** Whether only a header has the searched text. */
  public boolean matchesOnlyByHeader() {
    return fit() == Fit.HEADER;
  }

  private Instant firstSeen() {
    return sightings.stream()
        .flatMap(one -> Stream.ofNullable(one.since()))
        .min(Comparator.naturalOrder())
        .orElse(Instant.MIN);
  }

  @Nullable GroupVerdict verdictOf(Sighting one) {
    return GroupVerdict.of(one, sightings, searched).orElse(null);
  }

  /**
   * Returns the steps of the message's way. Each replay begins a new round, in which the broker
   * comes before the groups. Times decide only within that order, since they are from different
   * clocks.
   */
  public List<Sighting> way() {
    Set<Sighting> steps = new LinkedHashSet<>();
    for (Sighting one : sightings) {
      if (one.place() instanceof Place.Group position) {
        steps.add(one.in(position.copy()));
      }
      if (!isExplainedByAnotherStep(one)) {
        steps.add(one);
      }
    }
    return steps.stream()
        .sorted(
            Comparator.comparingInt(this::roundOf)
                .thenComparing(
                    step -> step.place().group() == null ? step.place().state() : State.WAITING)
                .thenComparing(step -> timeOf(step).orElse(Instant.MAX)))
        .toList();
  }

  /** Whether another place says more about a copy than its group's position at the broker does. */
  private boolean isExplainedByAnotherStep(Sighting one) {
    return one.place() instanceof Place.Group
        && (verdictOf(one) == GroupVerdict.FAILED
            || verdictOf(one) == GroupVerdict.APPLIED
            || ofSameGroup(one).anyMatch(other -> other.place() instanceof Place.Judged));
  }

  private Stream<Sighting> ofSameGroup(Sighting step) {
    return sightings.stream()
        .filter(one -> Objects.equals(one.place().group(), step.place().group()));
  }

  /**
   * Returns the number of replays before a step. The stores of a group do not record it, so they
   * are taken to have the first copy after the group's last dead letter.
   */
  private int roundOf(Sighting step) {
    if (!(step.place() instanceof Place.RetryStore
        || step.place() instanceof Place.Processed
        || step.place() instanceof Place.Judged)) {
      return step.place().replays();
    }
    List<Place> places = ofSameGroup(step).map(Sighting::place).toList();
    int lastFailure =
        places.stream()
            .filter(Place.DeadLetter.class::isInstance)
            .mapToInt(Place::replays)
            .max()
            .orElse(-1);
    return places.stream()
        .filter(place -> place instanceof Place.Group && place.replays() > lastFailure)
        .mapToInt(Place::replays)
        .min()
        .orElse(Math.max(0, lastFailure));
  }

  /** Returns when a step happened. The broker does not record when a group read a message. */
  public static Optional<Instant> timeOf(Sighting step) {
    return Optional.ofNullable(step.since()).filter(_ -> !(step.place() instanceof Place.Group));
  }

  /** The first step with each distinct body. */
  public Collection<Sighting> bodies() {
    Map<List<?>, Sighting> first = new LinkedHashMap<>();
    for (Sighting step : way()) {
      Sighting.Content content = step.content();
      if (content.body() != null) {
        first.putIfAbsent(
            Arrays.asList(content.checksum(), content.type(), content.matchingHeader()), step);
      }
    }
    return first.values();
  }

  /** Says for whom a step's body was corrected, or which body its group got; else it is empty. */
  public String correctionAt(Sighting step) {
    if (mayBeCorrected(step)) {
      return (isCorrected(step) ? "" : "possibly ") + "corrected for group " + ownerOf(step);
    }
    if (!(step.place() instanceof Place.Processed || step.place() instanceof Place.Group)
        || sightings.stream().noneMatch(this::mayBeCorrected)) {
      return "";
    }
    List<Sighting> corrected = ofSameGroup(step).filter(this::mayBeCorrected).toList();
    if (corrected.isEmpty()) {
      return "got the original body";
    }
    return step.place() instanceof Place.Processed in
            && corrected.stream()
                .anyMatch(one -> isCorrected(one) && in.group().equals(ownerOf(one)))
        ? "got the corrected body"
        : "";
  }

  private static @Nullable String ownerOf(Sighting copy) {
    Place.Topic position = copy.inTopic();
    return position == null ? copy.place().group() : position.copyFor();
  }

  /** A replay does not say whether it was corrected, so only an original can show that. */
  private boolean mayBeCorrected(Sighting copy) {
    return isCorrected(copy)
        || (copy.content().version() == Version.REPLAYED && originals().isEmpty());
  }

  private boolean isCorrected(Sighting copy) {
    Version version = copy.content().version();
    return version == Version.CORRECTED
        || ((version == Version.REPLAYED || version == Version.RESENT)
            && !originals().isEmpty()
            && !originals().contains(copy.content().checksum()));
  }

  private List<Integer> originals() {
    return sightings.stream()
        .map(Sighting::content)
        .filter(content -> content.version() == Version.AS_SENT)
        .map(Sighting.Content::checksum)
        .toList();
  }

  public Meaning explain(Sighting step) {
    Place place = step.place();
    String outbox = place instanceof Place.Outbox in ? "Outbox " + in.outbox() : "";
    String reason =
        place instanceof Place.DeadLetter letter && letter.recordedIn() != null
            ? "In the " + place.where() + (place.reason().isEmpty() ? "" : "; " + place.reason())
            : place.reason();
    return switch (place.state()) {
      case SCHEDULED -> new Meaning("scheduled", "none", outbox);
      case OUTBOX -> new Meaning("in the outbox", "warn", outbox + ", waiting for a relay");
      case OUTBOX_PARKED -> new Meaning("parked in the outbox", "bad", outbox + ": " + reason);
      case KEPT -> new Meaning("sent", "none", outbox + " keeps a copy");
      case STORED -> new Meaning("at the broker", "none", "In " + place.where());
      case WAITING ->
          new Meaning("waiting", "warn", "Not yet acknowledged; it may be running or just done");
      case ACKNOWLEDGED -> explainAcknowledged(step);
      case RETRYING -> new Meaning("in the retry store", "warn", reason);
      case RETRY_PARKED -> new Meaning("parked in the retry store", "bad", reason);
      case DEAD_LETTER -> new Meaning("dead letter", "bad", reason);
      case REPLAYED -> new Meaning("failed, then replayed", "none", reason);
      case DISCARDED -> new Meaning("failed, then discarded", "none", reason);
      case REPLAYED_OR_DISCARDED ->
          new Meaning("failed, then replayed or discarded", "none", reason);
      case APPLIED -> explainRecord(step, (Place.Processed) place);
      case MISSING, NOT_APPLIED, UNKNOWN -> explainVerdict((Place.Judged) place);
    };
  }

  private Meaning explainAcknowledged(Sighting step) {
    if (verdictOf(step) == GroupVerdict.POSSIBLY_SKIPPED) {
      return new Meaning(
          "possibly skipped",
          "warn",
          Objects.requireNonNull(step.inTopic()).reusesId()
              ? "Another message has the same id, and the later one counts as a duplicate"
              : "Its id was recorded before it was sent: it is a duplicate, or the clocks differ");
    }
    return verdictOf(step) == GroupVerdict.ACKNOWLEDGED
        ? new Meaning("acknowledged", "none", "No failure and no inbox record was found")
        : new Meaning(
            "outcome unknown",
            "none",
            "The group has read past it; its outcome may be in a place that was not checked");
  }

  private Meaning explainRecord(Sighting step, Place.Processed in) {
    String recorded =
        "Recorded by the " + in.recorder() + (in.reason().isEmpty() ? "" : "; " + in.reason());
    return verdictOf(step) == GroupVerdict.APPLIED
        ? new Meaning("applied", "good", recorded)
        : new Meaning("id recorded", "none", recorded + ", possibly for another message");
  }

  private static Meaning explainVerdict(Place.Judged judged) {
    boolean isMissing = judged.state() == State.MISSING;
    MessageVerdict verdict = judged.verdict();
    if (verdict == null) {
      return new Meaning(
          isMissing ? "missing" : "outcome unknown", isMissing ? "bad" : "warn", judged.reason());
    }
    return isMissing
        ? new Meaning(
            verdict.label(),
            "bad",
            "It has no effect in this group. Resend it from its gap, or by bowline reconcile"
                + " --resend")
        : new Meaning(
            verdict.label(),
            verdict.severity() == MessageVerdict.Severity.SETTLED ? "none" : "warn",
            "The inbox of this group has no record of it");
  }
}
