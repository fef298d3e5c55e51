// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.DerivedMessageId;
import io.bowline.message.engine.FormerIdSuffix;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters whose replay the broker has confirmed in one run. A letter exists twice if an
 * earlier run wrote it back and did not acknowledge it. Pure; confined to the replaying thread.
 */
final class ReplayedLetters {
  /** The first letters are kept, since those that a run did not acknowledge lead their queue. */
  private static final int MAX_LETTERS = 100_000;

  /** Those of Bowline's headers that tell letters apart, and that writing back does not change. */
  private static final Set<String> IDENTIFYING_HEADERS =
      Set.of(
          DeadLetterHeaders.GROUP,
          DeadLetterHeaders.TOPIC,
          DeadLetterHeaders.LANE,
          DeadLetterHeaders.POSITION,
          DeadLetterHeaders.AT,
          DeadLetterHeaders.REPLAYS,
          Message.TAG);

  private final ReplayRequest request;
  private final Map<UUID, Boolean> wasWrittenBackByFingerprint = new HashMap<>();

  ReplayedLetters(ReplayRequest request) {
    this.request = request;
  }

  /**
   * A digest that a letter shares only with its copies. Null if the letter does not say where and
   * when it failed, since two letters may then be equal.
   */
  static @Nullable UUID fingerprintOf(Received letter) {
    Map<String, String> headers = new HashMap<>(letter.headers());
    if (!headers.containsKey(DeadLetterHeaders.POSITION)
        || !headers.containsKey(DeadLetterHeaders.AT)) {
      return null;
    }
    headers
        .keySet()
        .removeIf(name -> name.startsWith("bowline-") && !IDENTIFYING_HEADERS.contains(name));
    String id = FormerIdSuffix.idForStampOfCopy(letter);
    String idAndContent =
        DerivedMessageId.of(id, 0, "", letter.key().orElse(null), headers, letter.body());
    return UUID.nameUUIDFromBytes(idAndContent.getBytes(UTF_8));
  }

  void add(InFlightDeadLetter letter) {
    if (letter.fingerprint != null && wasWrittenBackByFingerprint.size() < MAX_LETTERS) {
      wasWrittenBackByFingerprint.put(letter.fingerprint, wasWrittenBack(letter));
    }
  }

  /** Whether an equal letter was replayed, and one of the two is a copy that was written back. */
  boolean hasCopyOf(InFlightDeadLetter letter) {
    Boolean otherWasWrittenBack = wasWrittenBackByFingerprint.get(letter.fingerprint);
    return otherWasWrittenBack != null && (otherWasWrittenBack || wasWrittenBack(letter));
  }

  private boolean wasWrittenBack(InFlightDeadLetter letter) {
    return request.idOfReplayThatWroteBack(letter.received).isPresent();
  }
}
