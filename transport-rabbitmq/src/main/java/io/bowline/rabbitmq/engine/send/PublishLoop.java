// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.Threads;
import io.bowline.engine.UserText;
import io.bowline.rabbitmq.engine.connect.OpenConnection;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts.ClosedHereException;
import io.bowline.rabbitmq.engine.connect.SupervisedConnection;
import io.bowline.rabbitmq.engine.connect.VerdictRule;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.ExchangeType;
import io.bowline.rabbitmq.engine.topology.RabbitTopics;
import io.bowline.rabbitmq.engine.topology.RabbitTopics.Topic;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The publishing thread, which serves the lanes one after another. It waits only for the socket,
 * and publishes nothing while an alarm blocks publishers. Other threads look up topics and open
 * channels, so that no lane waits for the answers that another one needs.
 */
final class PublishLoop implements PublishChannels.Events {
  private static final Logger log = LoggerFactory.getLogger(PublishLoop.class);
  private static final Duration RETRY = Duration.ofMillis(200);
  private static final Duration IDLE = Duration.ofSeconds(1);

  /** How often lanes without a channel look for one that has become free. */
  private static final Duration RECHECK = Duration.ofMillis(10);

  /**
   * The most messages of one write to the socket. Longer runs save little, and the first message
   * waits until the last one is written.
   */
  private static final int LONGEST_RUN = 64;

  /** The most channels that are being opened at a time; each takes a round trip. */
  private static final int OPENERS = 16;

  /** The most lanes of dead letters whose queues are looked for at a time. */
  private static final int LETTER_LOOKS = 4;

  private final SupervisedConnection publishing;
  private final RabbitTopics topics;
  private final RabbitLetters letters;
  private final RabbitSettings settings;
  private final PublishQueue queue;
  private final WriteProgress progress;
  private final WriteWatch watch;
  private final Refusals refusals = new Refusals();
  private final OncePerMinute warnings = new OncePerMinute();
  private final ExecutorService openers = Threads.pool("bowline-rabbitmq-open", OPENERS, IDLE);
  private final ExecutorService lookups = Threads.pool("bowline-rabbitmq-lookup", 1, IDLE);
  private final ExecutorService letterLooks =
      Threads.pool("bowline-rabbitmq-letters", LETTER_LOOKS, IDLE);
  private volatile @Nullable PublishChannels channels;

  PublishLoop(
      SupervisedConnection publishing,
      RabbitTopics topics,
      RabbitLetters letters,
      RabbitSettings settings,
      PublishQueue queue,
      WriteProgress progress,
      WriteWatch watch) {
    this.publishing = publishing;
    this.topics = topics;
    this.letters = letters;
    this.settings = settings;
    this.queue = queue;
    this.progress = progress;
    this.watch = watch;
  }

  /** Publishes until the queue is closed. */
  void run() {
    while (queue.await(isChannelWanted() ? RECHECK : null)) {
      try {
        publishSome();
      } catch (IOException e) {
        cut(e);
      } catch (RuntimeException | Error e) {
        log.error("Publishing to {} failed; closing the connection", settings.hostNames(), e);
        cut(e);
        publishing.awaitChange(RETRY);
      }
    }
    openers.shutdownNow();
    lookups.shutdownNow();
    letterLooks.shutdownNow();
  }

  private boolean isChannelWanted() {
    PublishChannels current = channels;
    return current != null && current.isWanted();
  }

  /** Whether the connection that this thread writes to is open. */
  boolean isConnected() {
    PublishChannels current = channels;
    return current != null && current.isOpen();
  }

  /** Ends the connection, on which a part of a message may have been written. */
  void cut(Throwable why) {
    PublishChannels broken = channels;
    if (broken != null) {
      publishing.cut(broken.socket(), RabbitVerdicts.describe(why));
      broken.giveUp(why);
    }
  }

  /** Replaces a connection whose channels the consumers need. */
  void keepBudget() {
    PublishChannels current = channels;
    if (current != null && current.isOpen() && current.isOverBudget()) {
      cut(new ClosedHereException("it has more channels than RabbitMQ's limit leaves for it"));
    }
  }

  void giveUp(Throwable why) {
    PublishChannels last = channels;
    if (last != null) {
      last.giveUp(why);
    }
  }

  /**
   * Writes one batch of messages, or waits a moment for a connection or for the end of an alarm.
   */
  private void publishSome() throws IOException {
    if (publishing.blocked() != null) {
      publishing.awaitChange(RETRY);
      return;
    }
    PublishChannels open = openChannels();
    if (open == null) {
      return;
    }
    open.assign();
    publishing.writes().begin();
    watch.begin(System.nanoTime());
    try {
      int left = LONGEST_RUN;
      while (left > 0) {
        PublishLane lane = queue.next();
        if (lane == null) {
          break;
        }
        left -= Math.max(1, turn(lane, open, left));
      }
    } finally {
      try {
        publishing.writes().end();
      } finally {
        watch.end();
      }
    }
  }

  /** Publishes or refuses the first sends of a lane, and returns how many. */
  private int turn(PublishLane lane, PublishChannels open, int most) throws IOException {
    Publication first = lane.beginTurn();
    if (first == null) {
      return 0;
    }
    Topic topic = topics.known(lane.name().topic());
    if (topic == null) {
      lane.beginLookUp();
      lookups.execute(() -> lookUp(lane, topics::find));
      return 0;
    }
    ExchangeType type = topics.knownType(lane.name().topic());
    PublishChannel channel = lane.channel();
    int done = 0;
    for (; first != null; first = lane.first()) {
      if (done == most
          || publishing.blocked() != null
          || !open.isOpen()
          || (channel != null && !channel.checkOpen())) {
        lane.wake();
        break;
      }
      if (type == null && Route.needsType(first.message(), topic)) {
        lane.beginLookUp();
        lookups.execute(() -> lookUp(lane, this::findType));
        break;
      }
      if (letters.needsLook(first)) {
        Publication letter = first;
        lane.beginLookUp();
        letterLooks.execute(() -> lookUp(lane, name -> letters.look(letter)));
        break;
      }
      first.route(letters.route(first.message(), topic, type));
      TransportException refusal = refusal(first, topic, open);
      if (refusal != null) {
        lane.refuse(first, refusal);
      } else if (channel == null) {
        open.request(lane);
        break;
      } else {
        long sequence = progress.lastSequence() + 1;
        if (!lane.begin(first, channel, sequence, open.isRisky(first), open.isScarce())) {
          break;
        }
        progress.begun(sequence);
        channel.publish(lane, first);
      }
      done++;
    }
    return done;
  }

  private void findType(String topic) {
    if (topics.knownType(topic) == null) {
      topics.findType(topic);
    }
  }

  /** If the broker does not answer, the sends wait until it does or their time is over. */
  private void lookUp(PublishLane lane, Consumer<String> question) {
    long asked = System.nanoTime();
    try {
      question.accept(lane.name().topic());
    } catch (RuntimeException e) {
      TransportException failure = TransportException.of(e);
      if (failure.verdict() == Verdict.REFUSED) {
        lane.refuseUpTo(asked, failure);
      } else {
        log.debug("Cannot look up topic {}", lane.name().topic(), e);
        publishing.awaitChange(RETRY);
      }
    } finally {
      lane.endLookUp();
    }
  }

  private @Nullable TransportException refusal(
      Publication publication, Topic topic, PublishChannels open) {
    Outgoing message = publication.message();
    if (publication.isWithdrawn()) {
      return RabbitVerdicts.failed(
          VerdictRule.UNPUBLISHED,
          message,
          "was withdrawn by its relay",
          "leave it to the next relay");
    }
    String objection = publication.route().objection(topic);
    if (objection != null) {
      return RabbitVerdicts.failed(VerdictRule.NOT_ALLOWED, message, objection, "choose another");
    }
    String place = publication.route().toQueue() ? null : Route.namedReplay(message);
    if (place != null) {
      return RabbitVerdicts.failed(
          VerdictRule.NOT_ALLOWED,
          message,
          "is the replay of a message that an existing queue got from another exchange",
          "add queue.%s=QUEUE to the address, as for its consumers"
              .formatted(UserText.escaped(place)));
    }
    if (message.body().length > open.largestBody()) {
      return RabbitVerdicts.tooLarge(message, open.largestBody());
    }
    String before = refusals.answer(publication.route().exchange(message));
    if (before != null) {
      return RabbitVerdicts.failed(
          VerdictRule.REFUSED_BEFORE,
          message,
          "was not sent: " + before,
          "grant write permission on the exchange");
    }
    int lanes = topic.lanes();
    return message.lane() >= 0 && message.lane() < lanes
        ? null
        : RabbitVerdicts.failed(
            VerdictRule.NO_TOPIC,
            message,
            "names a lane that is not one of " + lanes,
            "choose one below " + lanes);
  }

  private @Nullable PublishChannels openChannels() {
    PublishChannels last = channels;
    if (last != null && last.isOpen()) {
      return last;
    }
    OpenConnection connection = publishing.awaitOpen(RETRY).isEmpty() ? null : publishing.latest();
    if (connection == null) {
      return null;
    }
    if (last != null) {
      if (last.socket().equals(connection)) { // the connection is being cut
        publishing.awaitChange(RETRY);
        return null;
      }
      last.leave();
    }
    PublishChannels next =
        new PublishChannels(connection, settings, publishing.budget(), progress, openers, this);
    channels = next;
    return next;
  }

  @Override
  public void opened() {
    queue.signal();
  }

  @Override
  public void cannotOpen(Exception why) {
    if (warnings.allows("channel")) {
      log.warn(
          "Cannot open a channel for publishing on {}, retrying: {}",
          settings.hostNames(),
          RabbitVerdicts.describe(why));
    }
    publishing.awaitChange(RETRY);
  }

  @Override
  public void ended(String topic, ShutdownSignalException reason) {
    int code = RabbitVerdicts.code(reason).orElse(0);
    String exchange =
        RabbitVerdicts.names(reason, RabbitNames.DEFAULT_EXCHANGE)
            ? RabbitNames.DEFAULT_EXCHANGE
            : topic;
    if (RabbitVerdicts.names(reason, exchange)) {
      if (code == AMQP.ACCESS_REFUSED) {
        refusals.note(exchange, RabbitVerdicts.describe(reason), System.nanoTime());
      } else {
        topics.forget(topic);
      }
    }
    if (code != 0 && code != AMQP.REPLY_SUCCESS && warnings.allows("ended " + code)) {
      log.warn(
          "RabbitMQ at {} closed a channel for publishing to {}: {}",
          settings.hostNames(),
          topic,
          RabbitVerdicts.describe(reason));
    }
  }
}
