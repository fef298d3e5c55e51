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
  private static final Pattern LIMIT =
      Pattern.compile("number of channels opened .* limit of \\((\\d{1,9})\\)");
  private static final int MOST_REQUESTS = 32;

  /** This many tries are enough to halve each number of channels down to one. */
  private static final int MOST_TRIES = 16;

  /** The time for the broker to stop counting the channels of a closed connection. */
  static final Duration RECOUNT = Duration.ofSeconds(1);

  /** How long a limit refuses further consumers. After that it may have been raised. */
  private static final Duration REMEMBERED = Duration.ofMinutes(1);

  private final List<Integer> consumers = new ArrayList<>();

  private volatile int perConsumer;
  private volatile int publishing;
  private volatile int requests = MOST_REQUESTS;
  private @Nullable Refusal last;

  private record Refusal(int limit, String answer, long at) {
    boolean isWithin(Duration span) {
      return System.nanoTime() - at < span.toNanos();
    }
  }

  ChannelBudget(int perConsumer, int publishing) {
    this.perConsumer = perConsumer;
    this.publishing = publishing;
  }

  /** The most channels for the lanes of one subscription, which needs one more to count members. */
  int perConsumer() {
    return perConsumer;
  }

  public int publishing() {
    return publishing;
  }

  int requests() {
    return requests;
  }

  /**
   * Checks a new subscription, after it was added.
   *
   * @throws TransportException NOT_STORED if it cannot fit, and would only close the connection of
   *     the others again and again
   */
  public synchronized void requireRoom() {
    if (last != null && last.isWithin(REMEMBERED) && 2 * consumers.size() + 2 > last.limit) {
      throw tooFew(last.answer, null);
    }
  }

  synchronized void add(int lanes) {
    consumers.add(lanes);
  }

  synchronized void remove(int lanes) {
    consumers.remove(Integer.valueOf(lanes));
  }

  /**
   * Lowers the numbers of channels if a connection ended at a channel limit, and returns whether it
   * ended for that reason.
   */
  synchronized boolean ended(@Nullable Throwable reason) {
    String answer = RabbitVerdicts.describe(reason);
    Matcher named = LIMIT.matcher(answer);
    if (!named.find()) {
      return false;
    }
    if (last == null || !last.isWithin(RECOUNT)) {
      lower(new Refusal(Integer.parseInt(named.group(1)), answer, System.nanoTime()));
    }
    return true;
  }

  private void lower(Refusal refusal) {
    requests = Math.max(1, Math.min(requests / 2, refusal.limit / 16));
    publishing = Math.max(1, Math.min(publishing / 2, refusal.limit / 4));
    int consuming = consumers.stream().mapToInt(lanes -> 1 + Math.min(lanes, perConsumer)).sum();
    // Consumers are spared at first, since lanes on one channel cannot go to different members.
    if (widest() > 1 && (last != null || consuming + publishing + requests > refusal.limit)) {
      perConsumer = widest() / 2;
    }
    last = refusal;
    log.warn(
        "RabbitMQ closed a connection: {}. Until this process ends, lanes share channels as with"
            + " consuming.channels={} and publishing.channels={}, which limits how far a group"
            + " scales out. Raise the limit, or set these properties to avoid the reconnect",
        refusal.answer,
        perConsumer,
        publishing);
  }

  private int widest() {
    return Math.min(perConsumer, consumers.stream().max(Integer::compare).orElse(1));
  }

  /**
   * Repeats a step that fails at a limit of channels, as long as fewer can be used.
   *
   * @throws TransportException NOT_STORED if the fewest are too many
   */
  public <T> T fitting(Supplier<T> step) {
    for (int tries = 1; ; tries++) {
      boolean lastTry = tries == MOST_TRIES || (tries > 1 && isLowest());
      try {
        return step.get();
      } catch (TransportException failure) {
        if (failure.verdict() != Verdict.UNKNOWN || !ended(failure)) {
          throw failure;
        }
        if (lastTry) {
          throw tooFew(RabbitVerdicts.describe(failure), failure);
        }
      }
    }
  }

  private synchronized boolean isLowest() {
    return widest() == 1 && publishing == 1 && requests == 1;
  }

  /** The verdict is not REFUSED, since other processes may release their channels. */
  private static TransportException tooFew(String answer, @Nullable Throwable cause) {
    return new TransportException(
        Verdict.NOT_STORED,
        "RabbitMQ allows too few channels: "
            + answer
            + ". Each process needs two for each consumer, and two more. Raise max-channels by"
            + " rabbitmqctl set_user_limits, or the broker's channel_max_per_node",
        cause);
  }
}
