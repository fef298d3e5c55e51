// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.StoreRetention;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.GroupStarting;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.LetterRetentionLookup;
import io.bowline.transport.engine.Retentions;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Asks the broker how long it can deliver a consumer's processed messages again, as it does after
 * it has lost the group's position. That answer is used for an hour. It also asks how long the
 * broker keeps the consumer's dead letters. Thread-safe.
 */
final class RetainedMessageProbe implements StoreRetention.Redeliveries {
  private static final Duration ANSWER_LIFETIME = Duration.ofHours(1);
  private static final Duration DELAY_AFTER_FAILURE = Duration.ofMinutes(1);

  /** Covers the age of an answer, the skew of clocks, and a copy that its sender wrote later. */
  private static final Duration MARGIN = Duration.ofDays(1);

  /** Kafka deletes whole segments, which by default span up to a week. */
  private static final Duration DELETION_DELAY = Duration.ofDays(7);

  /** Stands for a topic that keeps its messages for ever: 100 years. */
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  private final Connected broker;
  private final SteadyClock clock;
  private final String topic;
  private final String group;
  private final Duration declaredWindow;
  private final ThrottledLog throttledLog = new ThrottledLog(RetainedMessageProbe.class);
  private final Lock timeToLiveLookup = new ReentrantLock();
  private volatile @Nullable Answer purgeAge;
  private volatile @Nullable Answer timeToLive;
  private volatile boolean hasConsumerEnded;

  private record Answer(Duration time, long validUntilNanos) {}

  /**
   * @param declaredWindow how long the consumer's settings say that a message can come again
   */
  RetainedMessageProbe(Connected broker, String topic, String group, Duration declaredWindow) {
    this.broker = broker;
    this.clock = broker.machine().newClock();
    this.topic = topic;
    this.group = group;
    this.declaredWindow = capAndAdd(declaredWindow, MARGIN);
  }

  void onConsumerEnded() {
    hasConsumerEnded = true;
  }

  @Override
  public boolean isPurgeAgeKnown() {
    return isValid(purgeAge);
  }

  @Override
  public Optional<Duration> findPurgeAge(Duration minimum) {
    Answer known = purgeAge;
    if (known == null || !isValid(known)) {
      try {
        known = answerFor(ANSWER_LIFETIME, fetchAgeOfNoMessage(longer(minimum, declaredWindow)));
        purgeAge = known;
      } catch (RuntimeException failure) {
        if (hasConsumerEnded) {
          return Optional.empty(); // its connection may be closed, or its topic deleted
        }
        throw new IllegalStateException(
            "The broker did not say whether topic %s still has the messages of the oldest records of group %s. If it never does, set remembers"
                .formatted(topic, group),
            failure);
      }
    }
    return Optional.of(longer(minimum, known.time));
  }

  /** Finds an age, from this one on, that exceeds that of all retained messages by the margin. */
  private Duration fetchAgeOfNoMessage(Duration least) {
    if (!keepsProcessedMessages()) {
      return least;
    }
    BrokerAdmin admin = broker.transport().admin();
    BacklogCursor opened = admin.browse(topic).or(() -> admin.browse(topic, group)).orElse(null);
    if (opened == null) {
      return longer(least, fetchConfiguredTime().orElse(least));
    }
    try (BacklogCursor cursor = opened) {
      Instant now = broker.machine().newClock().instant();
      Duration age = least;
      while (age.compareTo(FOR_EVER) < 0) {
        cursor.rewind(null);
        cursor.narrowToTime(null, now.minus(age).plus(MARGIN));
        if (cursor.size() == 0) {
          break;
        }
        age = age.plus(age.dividedBy(8));
      }
      return age;
    }
  }

  @Override
  public Duration findTimeToLive(Duration minimum) {
    // Only the first answer is worth a wait of all handlers.
    if (timeToLive == null) {
      timeToLiveLookup.lock();
      refreshTimeToLiveAndUnlock();
    } else if (!isValid(timeToLive) && timeToLiveLookup.tryLock()) {
      refreshTimeToLiveAndUnlock();
    }
    return longer(minimum, lastTimeToLive());
  }

  private Duration lastTimeToLive() {
    Answer known = timeToLive;
    return known == null ? declaredWindow : known.time;
  }

  private void refreshTimeToLiveAndUnlock() {
    try {
      if (!isValid(timeToLive)) {
        Duration kept =
            keepsProcessedMessages()
                ? fetchConfiguredTime().orElseGet(() -> fetchAgeOfNoMessage(declaredWindow))
                : declaredWindow;
        timeToLive = answerFor(ANSWER_LIFETIME, longer(declaredWindow, kept));
      }
    } catch (RuntimeException failure) {
      timeToLive = answerFor(DELAY_AFTER_FAILURE, lastTimeToLive());
      throttledLog.warn(
          "The broker did not say how long topic {} keeps messages, so the records of group {} may"
              + " expire before them. If that lasts, set remembers",
          topic,
          group,
          failure);
    } finally {
      timeToLiveLookup.unlock();
    }
  }

  private Optional<Duration> fetchConfiguredTime() {
    return Retentions.fetch(broker.transport().admin(), topic)
        .map(retention -> capAndAdd(retention, DELETION_DELAY.plus(MARGIN)));
  }

  /** The retention that the user has chosen for a dead-letter topic; empty in doubt. */
  Optional<Duration> findLetterRetention(String letterTopic) {
    try {
      return broker.transport().admin() instanceof LetterRetentionLookup lookup
          ? lookup.findChosenRetention(letterTopic, topic, group)
          : Optional.empty();
    } catch (RuntimeException failure) {
      if (!hasConsumerEnded) {
        throttledLog.warn(
            "The broker did not say how long topic {} keeps dead letters, so their copies stay in"
                + " the database of group {}. If that lasts, and they are meant to expire, set"
                + " keepsLetters",
            letterTopic,
            group,
            failure);
      }
      return Optional.empty();
    }
  }

  private boolean keepsProcessedMessages() {
    return !broker.isInMemory()
        && broker
            .transport()
            .capability(GroupStarting.class)
            .filter(GroupStarting::keepsEarlierMessages)
            .isPresent();
  }

  private Answer answerFor(Duration lifetime, Duration time) {
    return new Answer(time, clock.nanos() + lifetime.toNanos());
  }

  private boolean isValid(@Nullable Answer answer) {
    return answer != null && clock.nanos() - answer.validUntilNanos < 0;
  }

  private static Duration longer(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? other : one;
  }

  private static Duration capAndAdd(Duration time, Duration margin) {
    return time.compareTo(FOR_EVER) < 0 ? time.plus(margin) : FOR_EVER;
  }
}
