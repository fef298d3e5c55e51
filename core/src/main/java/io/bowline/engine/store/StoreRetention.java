// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

import io.bowline.dedupe.Remembers;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * How long an inbox, a version guard or a dedupe store keeps the record of a processed message. A
 * time that the user has set is obeyed. A default is only the minimum: a record then stays for as
 * long as the broker may deliver its message again. Thread-safe.
 */
public final class StoreRetention implements Remembers {
  private final Duration minimum;
  private final boolean isSetByUser;
  private final String memory;
  private final Map<Reader, Redeliveries> followed = new ConcurrentHashMap<>();

  /** A dedupe store that can follow the topics of its consumers. */
  public interface Source {
    StoreRetention retention();
  }

  /** A group that reads a topic on a broker. */
  public record Reader(String broker, String topic, String group) {}

  /** What a consumer knows of the messages that it may receive again. Thread-safe. */
  public interface Redeliveries {
    /**
     * The age from which a record can be deleted now. It may wait for the broker.
     *
     * @return at least the minimum; empty if the consumer has ended, and the broker cannot be asked
     * @throws RuntimeException if the broker of a running consumer cannot be asked
     */
    Optional<Duration> findPurgeAge(Duration minimum);

    /** Whether {@link #findPurgeAge} would return without a request. */
    boolean isPurgeAgeKnown();

    /** How long a record that is written now must last. It may wait for the broker. */
    Duration findTimeToLive(Duration minimum);
  }

  /**
   * What a purge may delete.
   *
   * @param age the age from which records have expired
   * @param keptTopics the topics whose records must stay nevertheless
   */
  public record Expiry(Duration age, Set<String> keptTopics) {}

  private StoreRetention(Duration minimum, boolean isSetByUser, String memory) {
    this.minimum = minimum;
    this.isSetByUser = isSetByUser;
    this.memory = memory;
  }

  /**
   * The retention of a store, which follows its topics unless the user has set a time.
   *
   * @param setByUser null if the user has set no time
   * @param memory the name of the store in errors
   */
  public static StoreRetention of(@Nullable Duration setByUser, Duration byDefault, String memory) {
    return new StoreRetention(setByUser == null ? byDefault : setByUser, setByUser != null, memory);
  }

  /** A time that no topic extends. */
  public static StoreRetention fixed(Duration time, String memory) {
    return new StoreRetention(time, true, memory);
  }

  /** The retention of a store or handler, if that follows its topics. */
  public static Optional<StoreRetention> followingTopicsOf(@Nullable Remembers store) {
    Remembers described = store instanceof Source source ? source.retention() : store;
    return described instanceof StoreRetention retention && !retention.isSetByUser
        ? Optional.of(retention)
        : Optional.empty();
  }

  @Override
  public Duration remembers() {
    return minimum;
  }

  @Override
  public String memory() {
    return memory;
  }

  /** The time that the user has set; null if there is none. */
  public @Nullable Duration setByUser() {
    return isSetByUser ? minimum : null;
  }

  /** Adds a consumer. It still counts after its end, since its group may start again. */
  public void follow(Reader reader, Redeliveries redeliveries) {
    followed.put(reader, redeliveries);
  }

  /** Whether {@link #findExpiry} would return without a request to a broker. */
  public boolean isExpiryKnown() {
    return followed.values().stream().allMatch(Redeliveries::isPurgeAgeKnown);
  }

  /**
   * For a store that deletes its records itself. One age serves all its topics, since a purge
   * passes through the records by their time.
   *
   * @throws RuntimeException if a broker cannot be asked; nothing may be deleted then
   */
  public Expiry findExpiry() {
    Duration age = minimum;
    Set<String> keptTopics = new HashSet<>();
    for (Map.Entry<Reader, Redeliveries> one : followed.entrySet()) {
      Duration ofTopic = one.getValue().findPurgeAge(minimum).orElse(null);
      if (ofTopic == null) {
        keptTopics.add(one.getKey().topic);
      } else if (ofTopic.compareTo(age) > 0) {
        age = ofTopic;
      }
    }
    return new Expiry(age, keptTopics);
  }

  /** For a store whose server deletes a record at a time that is written with it. */
  public Duration findTimeToLive(String topic) {
    Duration longest = minimum;
    for (Map.Entry<Reader, Redeliveries> one : followed.entrySet()) {
      if (one.getKey().topic.equals(topic)) {
        longest = one.getValue().findTimeToLive(longest);
      }
    }
    return longest;
  }
}
