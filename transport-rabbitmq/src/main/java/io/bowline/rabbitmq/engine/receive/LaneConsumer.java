// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.CancelCallback;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DeliverCallback;
import io.bowline.rabbitmq.engine.receive.PrefetchRule.Load;
import io.bowline.rabbitmq.engine.topology.QueueKind.Replacement;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Consumes the queue of one lane, and changes its prefetch by starting a new consumer and
 * cancelling the old one. That is done only while the old one has no credit: RabbitMQ 4 returns a
 * delivery that meets a cancelled consumer, behind later ones. Confined to the polling thread.
 */
final class LaneConsumer {
  /** The pause after a change of the prefetch, in which the handlers' new rate can be measured. */
  private static final long AFTER_CHANGE = Duration.ofMillis(50).toNanos();

  /** The pause after a change of the prefetch was not needed, or not possible. */
  private static final long AFTER_ATTEMPT = Duration.ofSeconds(1).toNanos();

  /** A backlog uses up a consumer's credit within three round trips plus this margin. */
  private static final long FILL_MARGIN = Duration.ofMillis(20).toNanos();

  /**
   * A queue counts as empty if nothing arrives for this much longer than a backlog needs to use up
   * the credit.
   */
  private static final long QUIET_MARGIN = Duration.ofMillis(100).toNanos();

  /** The longest wait for the next of the messages that the queue reported as ready. */
  private static final long ANNOUNCED_WITHIN = Duration.ofSeconds(10).toNanos();

  /** With a longer round trip, more redeliveries on their way could make requests time out. */
  private static final long SLOW_LINK = Duration.ofSeconds(3).toNanos();

  private static final Map<String, Object> AHEAD = Map.of("x-priority", 1);

  private final Source source;
  private final Replacement replacement;
  private final PrefetchLimit.Lane limit;
  private final int least;
  private final LaneWindow window;
  private final PrefetchRule rule;
  private long consumers;
  private int announced;
  private long roundTrip;
  private long creditedAt;
  private long arrivedAt;
  private long nextChange;
  private long fillingSince;
  private boolean filling;
  private boolean outgrown;

  /**
   * A queue on a channel.
   *
   * @param name starts the names of its consumers; unique on the channel
   * @param members the queue by which the members of the group are counted
   */
  record Source(
      Channel channel,
      String queue,
      String name,
      String members,
      DeliverCallback deliver,
      CancelCallback cancelled) {

    boolean isAlone() throws IOException {
      return GroupMembers.isAlone(channel, members);
    }
  }

  /**
   * Starts consuming.
   *
   * @param sorts whether redeliveries are sorted: see {@link LaneWindow}
   */
  LaneConsumer(Source source, Replacement replacement, PrefetchLimit.Lane limit, boolean sorts)
      throws IOException {
    this.source = source;
    this.replacement = replacement;
    this.limit = limit;
    this.least = replacement == Replacement.NEVER ? limit.fixed(sorts) : limit.first();
    this.window = new LaneWindow(sorts);
    this.nextChange = System.nanoTime();
    this.rule = new PrefetchRule(least, nextChange);
    window.consumedBy(consume(least, Map.of()), least);
  }

  LaneWindow window() {
    return window;
  }

  void arrived(RabbitDelivery delivery, long now) {
    window.arrived(delivery);
    arrivedAt = now;
    announced = Math.max(0, announced - 1);
  }

  void accepted(RabbitDelivery delivery) {
    window.accepted(delivery);
    rule.accepted();
  }

  /** All accepted messages were acknowledged. */
  void acknowledged(long now) {
    if (window.acknowledged()) {
      creditedAt = now;
    }
  }

  /** Whether more messages may arrive shortly without another acknowledgement. */
  boolean expectsMore(long now) {
    return window.collected() > 0 || (!window.isFull() && isRecent(creditedAt, now));
  }

  private boolean isRecent(long time, long now) {
    return now - time < fillTime() + QUIET_MARGIN;
  }

  private long fillTime() {
    return FILL_MARGIN + 3 * roundTrip;
  }

  /** Fetches the remaining redeliveries, as far as the limit allows. */
  void collect(long now) throws IOException {
    if (window.collected() == 0) {
      return;
    }
    boolean continues;
    if (window.isFull()) {
      continues = (roundTrip < SLOW_LINK || collectingStep() > 0) && collectMore();
    } else if (announced > 0) {
      continues = Math.min(now - arrivedAt, now - creditedAt) < ANNOUNCED_WITHIN;
    } else {
      continues = isRecent(arrivedAt, now) || isRecent(creditedAt, now);
    }
    if (!continues) {
      window.endCollecting();
    }
  }

  /**
   * Requests more redeliveries in small steps, since the last one also fetches messages that
   * nothing has asked for.
   */
  private boolean collectMore() throws IOException {
    AMQP.Queue.DeclareOk queue = source.channel.queueDeclarePassive(source.queue);
    // A queue that answers late is reported as empty and without consumers.
    boolean empty = queue.getMessageCount() == 0 && queue.getConsumerCount() > 0;
    announce(queue.getMessageCount());
    boolean continues = !empty && extendToCollect();
    if (!continues && queue.getMessageCount() > 0) {
      limit.collectedOnly(window.collected(), source.queue);
    }
    return continues;
  }

  private int collectingStep() {
    return limit.collectingStep(window.hasDropped());
  }

  private boolean extendToCollect() throws IOException {
    int letters = collectingStep();
    if (letters > 0) {
      return extend(letters, Integer.MAX_VALUE);
    }
    int most = limit.mostCollected();
    int step = Math.min(Math.max(least, window.collected() / 2), Math.max(limit.most(), most / 2));
    return extend(step, most);
  }

  /** The queue has this many messages ready for this consumer. */
  void announce(int ready) {
    announced = ready;
  }

  /** Changes the prefetch if that is due. A lane without room gets no larger one. */
  void adapt(int lane, PollDemand demand, long now) throws IOException {
    if (replacement == Replacement.NEVER
        || outgrown
        || window.collected() > 0
        || window.hasDropped()) {
      filling = false;
      return;
    }
    if (limit.looks()) {
      if (window.isExhausted()) {
        extend(lookingStep(), Integer.MAX_VALUE);
      }
      return;
    }
    boolean paused = demand.room().applyAsInt(lane) == 0;
    int wanted = wanted(demand.idle(), paused, now);
    boolean wasFilling = filling;
    filling = false;
    boolean starved = !paused && window.isExhausted() && demand.starved().test(lane);
    if (starved && extend(Math.min(Math.max(wanted, window.unsettled()), limit.most()), most())) {
      return;
    }
    if (wanted == window.prefetch() || now - nextChange < 0) {
      return;
    }
    if (window.isFull()) {
      if (demand.hasTime(now)) {
        replace(wanted, wanted > window.prefetch());
      } else {
        filling = true; // the lane stays without credit until a poll has time
        fillingSince = now;
      }
    } else if (wasFilling && now - fillingSince > fillTime()) {
      nextChange = now + AFTER_ATTEMPT; // without a backlog the prefetch has no effect
    } else {
      fillingSince = wasFilling ? fillingSince : now;
      filling = true;
    }
  }

  private int lookingStep() {
    return window.takesAnotherLookingConsumer() ? limit.lookingStep(window.sorts()) : 0;
  }

  private int wanted(boolean idle, boolean paused, long now) {
    int present = window.prefetch();
    if (window.hasSpilled() && present > most()) {
      // The next member must still be able to collect all messages that this one returns.
      return window.unsettled() + most() <= limit.mostCollected() ? most() : present;
    }
    // The consumer takes three quarters of the usual prefetch only if its handlers lack
    // different keys.
    boolean lacksKeys = idle && 4 * (window.unsettled() - window.waiting()) >= 3 * limit.usual();
    int free =
        Math.min(
            (lacksKeys ? most() : limit.usual()) - window.waiting(),
            most() - window.unsettledOfEarlierConsumers());
    int wanted = rule.prefetch(new Load(present, window.unsettled(), free, idle), now);
    return (wanted > present ? !paused : window.hasSpareConsumers()) ? wanted : present;
  }

  /**
   * The most unsettled messages. Where a member's prefetch is fixed unless it is alone, the next
   * one could not collect more than the usual number.
   */
  private int most() {
    return replacement == Replacement.IF_ALONE ? limit.usual() : limit.most();
  }

  /** The limit that keeps the queue from delivering more before a message is accepted, if any. */
  Optional<String> limitReached() {
    if (window.isNextDropped()) {
      return Optional.of(
          "its letters exceed the memory, and temporary files cannot take them: check"
              + " java.io.tmpdir and prefetch.disk.mib");
    }
    boolean fixed = replacement == Replacement.NEVER;
    boolean grows =
        !fixed
            && (limit.looks()
                ? lookingStep() > 0
                : window.unsettled() < most() && window.takesAnotherConsumer());
    if (grows || !window.isExhausted()) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
            Locale.ROOT,
            "its %sprefetch of %,d messages is used up",
            fixed ? "fixed " : "",
            window.unsettled()));
  }

  /** Whether a fixed prefetch could be much larger than when the channel was opened. */
  boolean isNarrow() {
    return replacement == Replacement.NEVER && limit.usual() >= 4L * least;
  }

  /** Whether acknowledgements should wait for a moment, until the consumer has no credit. */
  boolean isFilling() {
    return filling;
  }

  /** Whether the lane needs a larger prefetch, which only a new channel can give it. */
  boolean isOutgrown() {
    return outgrown;
  }

  /** Asks for up to this many more messages; false if that is not possible. */
  private boolean extend(int more, int most) throws IOException {
    int allowed = Math.min(more, most - window.unsettled());
    return allowed > 0 && replacement != Replacement.NEVER && !outgrown && replace(allowed, true);
  }

  private boolean replace(int prefetch, boolean wider) throws IOException {
    boolean replaced = window.takesAnotherConsumer() && takeOver(prefetch, wider);
    nextChange = System.nanoTime() + (replaced ? AFTER_CHANGE : AFTER_ATTEMPT);
    return replaced;
  }

  private boolean takeOver(int prefetch, boolean wider) throws IOException {
    boolean asks = replacement == Replacement.IF_ALONE;
    if (asks && !source.isAlone()) {
      outgrown = wider;
      return false;
    }
    String next = consume(prefetch, replacement == Replacement.BY_PRIORITY ? AHEAD : Map.of());
    if (asks && !source.isAlone()) { // a member that has just joined may wait ahead of the new one
      source.channel.basicCancel(next);
      outgrown = wider;
      return false;
    }
    cancel();
    window.consumedBy(next, prefetch);
    creditedAt = System.nanoTime();
    return true;
  }

  /** Cancels the consumer, which must have no credit. The next waiting one becomes active. */
  void cancel() throws IOException {
    source.channel.basicCancel(window.consumer());
  }

  private String consume(int prefetch, Map<String, Object> arguments) throws IOException {
    // RabbitMQ 3 returns the messages of a channel's consumers in the order of their names.
    String name = String.format(Locale.ROOT, "%s-%012d", source.name, consumers++);
    source.channel.basicQos(prefetch, false);
    long start = System.nanoTime();
    source.channel.basicConsume(
        source.queue, false, name, false, false, arguments, source.deliver, source.cancelled);
    creditedAt = System.nanoTime();
    roundTrip = creditedAt - start;
    return name;
  }
}
