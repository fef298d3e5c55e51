// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How many channels the transport uses for each purpose. RabbitMQ reveals the limit of a user or a
 * node only by closing the connection that exceeds it, and other processes share that limit. So the
 * numbers are halved at each such refusal. They never grow again, since trying would cost the
 * connection. Thread-safe.
 */
public final class ChannelBudget {
  private static final Logger log = LoggerFactory.getLogger(ChannelBudget.class);
  private static final Pattern CHANNEL_LIMIT_PATTERN =
      Pattern.compile("number of channels opened .* limit of \\((\\d{1,9})\\)");
  private static final int MAX_REQUEST_CHANNELS = 32;

  /** This many tries are enough to halve each number of channels down to one. */
  private static final int MAX_TRIES = 16;

  /** The time for the broker to stop counting the channels of a closed connection. */
  static final Duration BROKER_RECOUNT_DELAY = Duration.ofSeconds(1);

  /**
   * How long after RabbitMQ's channel limit was hit a new consumer that cannot fit is refused at
   * once. After that the limit may have been raised.
   */
  private static final Duration REFUSAL_MEMORY_TIME = Duration.ofMinutes(1);

  private final List<Integer> subscriptionLaneCounts = new ArrayList<>();

  private volatile int maxChannelsPerConsumer;
  private volatile int maxPublishingChannels;
  private volatile int maxRequestChannels = MAX_REQUEST_CHANNELS;
  private @Nullable ChannelLimitRefusal lastRefusal;

  private record ChannelLimitRefusal(int limit, String answer, long atNanos) {
    boolean isYoungerThan(Duration span) {
      return System.nanoTime() - atNanos < span.toNanos();
    }
  }

  ChannelBudget(int maxChannelsPerConsumer, int maxPublishingChannels) {
    this.maxChannelsPerConsumer = maxChannelsPerConsumer;
    this.maxPublishingChannels = maxPublishingChannels;
  }

  /** The most channels for the lanes of one subscription, which needs one more to count members. */
  int maxChannelsPerConsumer() {
    return maxChannelsPerConsumer;
  }

  public int maxPublishingChannels() {
    return maxPublishingChannels;
  }

  int maxRequestChannels() {
    return maxRequestChannels;
  }

  /**
   * Checks that all subscriptions, including the one just added, fit into RabbitMQ's known channel
   * limit.
   *
   * @throws TransportException NOT_STORED if the new one cannot fit, and would only close the
   *     connection of the others again and again
   */
  public synchronized void requireRoomForSubscriptions() {
    if (lastRefusal != null
        && lastRefusal.isYoungerThan(REFUSAL_MEMORY_TIME)
        && 2 * subscriptionLaneCounts.size() + 2 > lastRefusal.limit) {
      throw tooFewChannelsFailure(lastRefusal.answer, null);
    }
  }

  synchronized void addSubscription(int lanes) {
    subscriptionLaneCounts.add(lanes);
  }

  synchronized void removeSubscription(int lanes) {
    subscriptionLaneCounts.remove(Integer.valueOf(lanes));
  }

  /**
   * Lowers the numbers of channels if a connection ended at a channel limit, and returns whether it
   * ended for that reason.
   */
  synchronized boolean lowerIfLimitExceeded(@Nullable Throwable reason) {
    String answer = RabbitErrorClassifier.describe(reason);
    Matcher named = CHANNEL_LIMIT_PATTERN.matcher(answer);
    if (!named.find()) {
      return false;
    }
    if (lastRefusal == null || !lastRefusal.isYoungerThan(BROKER_RECOUNT_DELAY)) {
      lowerChannelCounts(
          new ChannelLimitRefusal(Integer.parseInt(named.group(1)), answer, System.nanoTime()));
    }
    return true;
  }

  private void lowerChannelCounts(ChannelLimitRefusal refusal) {
    maxRequestChannels = Math.max(1, Math.min(maxRequestChannels / 2, refusal.limit / 16));
    maxPublishingChannels = Math.max(1, Math.min(maxPublishingChannels / 2, refusal.limit / 4));
    int consuming =
        subscriptionLaneCounts.stream()
            .mapToInt(lanes -> 1 + Math.min(lanes, maxChannelsPerConsumer))
            .sum();
    // The consumers' channels are reduced last, since lanes that share a channel cannot go to
    // different members.
    if (channelsOfLargestConsumer() > 1
        && (lastRefusal != null
            || consuming + maxPublishingChannels + maxRequestChannels > refusal.limit)) {
      maxChannelsPerConsumer = channelsOfLargestConsumer() / 2;
    }
    lastRefusal = refusal;
    log.warn(
        "RabbitMQ closed a connection: {}. Until this process ends, lanes share channels as with"
            + " consuming.channels={} and publishing.channels={}, which limits how far a group"
            + " scales out. Raise the limit, or set these properties to avoid the reconnect",
        refusal.answer,
        maxChannelsPerConsumer,
        maxPublishingChannels);
  }

  private int channelsOfLargestConsumer() {
    return Math.min(
        maxChannelsPerConsumer, subscriptionLaneCounts.stream().max(Integer::compare).orElse(1));
  }

  /**
   * Repeats a step that fails at a limit of channels, as long as fewer can be used.
   *
   * @throws TransportException NOT_STORED if the fewest are too many
   */
  public <T> T retryWithFewerChannels(Supplier<T> step) {
    for (int tries = 1; ; tries++) {
      boolean lastTry = tries == MAX_TRIES || (tries > 1 && isAtMinimum());
      try {
        return step.get();
      } catch (TransportException failure) {
        if (failure.verdict() != Verdict.UNKNOWN || !lowerIfLimitExceeded(failure)) {
          throw failure;
        }
        if (lastTry) {
          throw tooFewChannelsFailure(RabbitErrorClassifier.describe(failure), failure);
        }
      }
    }
  }

  private synchronized boolean isAtMinimum() {
    return channelsOfLargestConsumer() == 1
        && maxPublishingChannels == 1
        && maxRequestChannels == 1;
  }

  /**
   * Creates the failure for a broker that allows too few channels. Its verdict is NOT_STORED rather
   * than REFUSED, since other processes may release their channels.
   */
  private static TransportException tooFewChannelsFailure(
      String answer, @Nullable Throwable cause) {
    return new TransportException(
        Verdict.NOT_STORED,
        "RabbitMQ allows too few channels: "
            + answer
            + ". Each process needs two for each consumer, and two more. Raise max-channels by"
            + " rabbitmqctl set_user_limits, or the broker's channel_max_per_node",
        cause);
  }
}
