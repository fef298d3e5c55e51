// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.message.engine.EarlierLetterHeaders;
import io.bowline.message.engine.FormerIdSuffix;
import io.bowline.message.engine.StampCodec;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides about a dead letter, and creates the message to send for it. Pure.
 *
 * @param runId the id of this run, which all its messages contain
 * @param topic the topic of the dead letters
 * @param group the group whose dead letters are replayed
 * @param spellings the names that mean that topic and that group
 * @param criteria the selected dead letters
 * @param maxReplays how often one may be replayed in total
 * @param action what happens to them
 */
public record ReplayRequest(
    String runId,
    String topic,
    String group,
    Spellings spellings,
    DeadLetterCriteria criteria,
    int maxReplays,
    ReplayAction action) {
  /** The exception that the copy of a shed message names. */
  private static final String SHED_REASON = "io.bowline.consumer.MessageShed";

  /**
   * What happens to the selected letters.
   *
   * @param discards whether they are removed instead of replayed
   * @param correctedBody replaces their own, unless it is null
   * @param fallbackTopic the target of letters that do not name the topic of their failure
   */
  public record ReplayAction(
      boolean discards,
      boolean onlyToGroup,
      byte @Nullable [] correctedBody,
      @Nullable String fallbackTopic) {
    /** The action of a request that only reads. */
    public static final ReplayAction NONE = new ReplayAction(false, false, null, null);

    /** Removes the letters. */
    public static final ReplayAction DISCARD = new ReplayAction(true, false, null, null);
  }

  /**
   * The {@linkplain io.bowline.transport.BrokerAdmin#spellings spellings} of the names. A dead
   * letter has those of its consumer, which may not be the operator's.
   */
  public record Spellings(List<String> ofTopic, List<String> ofGroup) {}

  boolean isCorrection() {
    return action.correctedBody != null;
  }

  /** Another run, which shows each letter of the group to a visitor and keeps all of them. */
  ReplayRequest selectingNothing(String otherRunId, Consumer<Received> visitor) {
    DeadLetterCriteria none = new DeadLetterCriteria();
    none.selectWhere(letter -> {
      visitor.accept(letter);
      return false;
    });
    // Unlike a replay, a discard does not report letters that have no original topic.
    return new ReplayRequest(
        otherRunId, topic, group, spellings, none, maxReplays, ReplayAction.DISCARD);
  }

  /** Copies this request for the letters of a group of this exact name. */
  ReplayRequest forGroup(String other) {
    Spellings exact = new Spellings(spellings.ofTopic, List.of(other));
    return new ReplayRequest(runId, topic, other, exact, criteria, maxReplays, action);
  }

  /** The consumer group under which replays read the dead-letter topic. */
  String readingGroup() {
    return TopicSpec.replayGroup(group);
  }

  /**
   * Whether this run has sent the message, or its replayed message was dead-lettered again: then
   * all dead letters that existed when the run began are before it in its lane.
   */
  boolean wasSentByThisReplay(Received letter) {
    return runId.equals(letter.headers().get(DeadLetterHeaders.REPLAY_RUN));
  }

  /**
   * The id of this group's earlier replay that wrote the letter back to the dead-letter topic;
   * empty if a consumer wrote it.
   */
  Optional<String> idOfReplayThatWroteBack(Received letter) {
    return letter
        .stamp()
        .filter(stamp ->
            spellings.ofGroup.stream().map(TopicSpec::replayGroup).anyMatch(stamp.source()::equals))
        .map(_ -> letter.headers().get(DeadLetterHeaders.REPLAY_RUN));
  }

  /**
   * Whether the dead letter names another group, whose replay reads the topic from a position of
   * its own.
   */
  boolean isOfOtherGroup(Received letter) {
    return !spellings.ofGroup.contains(
        letter.headers().getOrDefault(DeadLetterHeaders.GROUP, group));
  }

  /** The group as the letter's consumer spells it, which recognises its replays by that name. */
  String groupAsSpelledBy(Received letter) {
    return isOfOtherGroup(letter)
        ? group
        : letter.headers().getOrDefault(DeadLetterHeaders.GROUP, group);
  }

  /**
   * Decides whether a dead letter is replayed or discarded, or why it stays. It must not be one
   * that this replay sent itself.
   */
  Fate decideFate(Received letter) {
    Map<String, String> headers = letter.headers();
    if (isOfOtherGroup(letter)) {
      return Fate.OTHER_GROUP;
    }
    if (action.discards) {
      return criteria.test(letter) ? Fate.REPLAYED : Fate.NOT_SELECTED;
    }
    String origin = headers.get(DeadLetterHeaders.TOPIC);
    if (origin == null || origin.isBlank() || spellings.ofTopic.contains(origin)) {
      return Fate.NO_ORIGIN;
    }
    if (!criteria.test(letter)) {
      return Fate.NOT_SELECTED;
    }
    if (targetTopic(letter).filter(target -> !spellings.ofTopic.contains(target)).isEmpty()) {
      return Fate.NO_ORIGIN;
    }
    return DeadLetterHeaderReader.replayCount(letter) < maxReplays
        ? Fate.REPLAYED
        : Fate.REPLAYED_TOO_OFTEN;
  }

  /** The topic to which a letter is replayed; empty if that is not known. */
  Optional<String> targetTopic(Received letter) {
    return Optional.ofNullable(
        EarlierLetterHeaders.namesTopicOfFailure(letter.headers())
            ? letter.headers().get(DeadLetterHeaders.TOPIC)
            : action.fallbackTopic);
  }

  /** Whether other groups skip the letter's replay. They have all had a message that was shed. */
  boolean isOnlyForGroup(Received letter) {
    return action.onlyToGroup
        || SHED_REASON.equals(letter.headers().get(DeadLetterHeaders.EXCEPTION));
  }

  /** The message for the topic on which it failed, with the headers that it had there. */
  Message copyForOriginalTopic(Received letter) {
    String origin = targetTopic(letter).orElse(topic);
    Map<String, String> earlier = EarlierLetterHeaders.restore(letter.headers(), origin);
    if (!earlier.isEmpty()) {
      earlier.put(EarlierLetterHeaders.RETURNED_BY, runId);
    }
    Message message =
        applyBodyAndGroupRestriction(FormerIdSuffix.copyWithIdsOfStamp(letter, origin), letter)
            .withoutHeaders(name -> name.startsWith(DeadLetterHeaders.PREFIX))
            .headers(earlier)
            .header(
                DeadLetterHeaders.REPLAYS,
                Integer.toString(DeadLetterHeaderReader.replayCount(letter) + 1))
            .header(DeadLetterHeaders.REPLAY_RUN, runId);
    Optional<String> first =
        letter.headers().containsKey(DeadLetterHeaders.REPLAYED_STAMP)
            ? Optional.empty()
            : stampOfOriginal(letter);
    return first
        .map(stamp -> message.header(DeadLetterHeaders.REPLAYED_STAMP, stamp))
        .orElse(message);
  }

  private Message applyBodyAndGroupRestriction(Message copy, Received letter) {
    Message corrected = action.correctedBody == null ? copy : copy.body(action.correctedBody);
    return isOnlyForGroup(letter) ? restrictToGroup(corrected, letter) : corrected;
  }

  Message restrictToGroup(Message replayed, Received letter) {
    return replayed.header(DeadLetterHeaders.REPLAY_FOR, groupAsSpelledBy(letter) + " " + runId);
  }

  Message restrictToOtherGroups(Message replayed, Received letter) {
    return replayed.header(
        DeadLetterHeaders.REPLAY_NOT_FOR, groupAsSpelledBy(letter) + " " + runId);
  }

  /** Describes the run and its selection, for the log of changes. */
  @Override
  public String toString() {
    return "%s %s of %s for %s (%s)%s%s"
        .formatted(
            action.discards ? "discard" : "replay",
            runId,
            topic,
            group,
            criteria,
            action.onlyToGroup ? " to that group only" : "",
            action.correctedBody == null
                ? ""
                : " with a corrected body of " + action.correctedBody.length + " bytes");
  }

  /** Copies a dead letter that stays, so that it can be appended to the dead-letter topic again. */
  Message copyForWriteBack(Received letter) {
    return FormerIdSuffix.copyWithIdsOfStamp(letter, topic)
        .header(DeadLetterHeaders.REPLAY_RUN, runId);
  }

  /** As {@link #copyForWriteBack}, for a copy that all listeners of the dead-letter topic skip. */
  Message copyForWriteBackToReplayOnly(Received letter) {
    return copyForWriteBack(letter)
        .header(DeadLetterHeaders.REPLAY_FOR, group + " " + runId)
        .header(DeadLetterHeaders.REPLAY_NOT_FOR, group + " " + runId);
  }

  private static Optional<String> stampOfOriginal(Received letter) {
    Map<String, String> headers = letter.headers();
    String source = headers.get(DeadLetterHeaders.SOURCE);
    String epoch = headers.get(DeadLetterHeaders.EPOCH);
    String number = headers.get(DeadLetterHeaders.NUMBER);
    if (source == null || epoch == null) {
      return Optional.empty();
    }
    try {
      KeyNumber of = number == null ? null : new KeyNumber(Long.parseLong(number), 0, false);
      Stamp stamp =
          new Stamp(FormerIdSuffix.idForStampOfCopy(letter), source, Long.parseLong(epoch, 16), of);
      return Optional.of(StampCodec.write(stamp));
    } catch (IllegalArgumentException _) { // another client wrote these headers
      return Optional.empty();
    }
  }
}
