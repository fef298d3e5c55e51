// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.RabbitTopics.Topic;
import io.bowline.transport.OncePerMinute;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The publishing thread, the only one that the broker can block. It publishes nothing while an
 * alarm blocks publishers. When a channel ends, all sends that wait behind one in flight of the
 * same lane fail too, so that no later message overtakes an earlier one whose failure was not
 * reported yet.
 */
final class PublishLoop implements PublishChannel.PublishTrouble {
  private static final Logger log = LoggerFactory.getLogger(PublishLoop.class);
  private static final Duration RETRY = Duration.ofMillis(200);

  private final SupervisedConnection publishing;
  private final RabbitTopics topics;
  private final RabbitSettings settings;
  private final PublishQueue queue;
  private final WriteWatch watch;
  private final Refusals refusals = new Refusals();
  private final OncePerMinute warnings = new OncePerMinute();
  private volatile @Nullable PublishChannel channel;
  private volatile int largestBody;

  PublishLoop(
      SupervisedConnection publishing,
      RabbitTopics topics,
      RabbitSettings settings,
      PublishQueue queue) {
    this.publishing = publishing;
    this.topics = topics;
    this.settings = settings;
    this.queue = queue;
    this.watch = new WriteWatch(settings.writeTimeout());
    this.largestBody = settings.maxMessageBytes();
  }

  /** The largest accepted body, as far as known. */
  int largestBody() {
    return largestBody;
  }

  /** The channel in use, if there was one yet. */
  @Nullable PublishChannel channel() {
    return channel;
  }

  WriteWatch watch() {
    return watch;
  }

  /** Publishes until the queue is closed. */
  void run() {
    while (queue.awaitAny()) {
      try {
        publishSome();
      } catch (RuntimeException | Error e) {
        log.error("Publishing to {} failed; closing the channel", settings.hostNames(), e);
        giveUpChannel(e);
        publishing.awaitChange(RETRY);
      }
    }
  }

  void giveUpChannel(Throwable why) {
    PublishChannel broken = channel;
    if (broken != null) {
      broken.giveUp(why);
    }
  }

  /** Publishes or refuses the first sends in the queue, or waits a moment for what they need. */
  private void publishSome() {
    if (publishing.blocked() != null) {
      publishing.awaitChange(RETRY);
      return;
    }
    PublishChannel open = openChannel();
    if (open == null) {
      return;
    }
    int done = 0;
    List<Publication> run = queue.takeRun();
    try {
      done = run.isEmpty() ? 0 : lookUp(run.get(0), open);
      publishing.writes().begin();
      done += publish(run.subList(done, run.size()), open);
    } finally {
      queue.endRun(done);
      endWrites(open);
    }
  }

  /** Returns how many of these were handled: all before the first one that has to wait. */
  private int publish(List<Publication> run, PublishChannel open) {
    int done = 0;
    for (Publication each : run) {
      Topic topic = topics.known(each.message().topic());
      if (topic == null || publishing.blocked() != null) {
        return done;
      }
      TransportException refusal = refusal(each.message(), topic);
      watch.begin(System.nanoTime());
      if (refusal != null) {
        each.failWaiting(refusal);
      } else if (!open.publish(each)) {
        return done + 1;
      }
      done++;
    }
    return done;
  }

  private void endWrites(PublishChannel open) {
    try {
      watch.begin(System.nanoTime());
      publishing.writes().end();
    } catch (IOException e) {
      open.giveUp(e);
    } finally {
      watch.end();
    }
  }

  /**
   * Looks up the topic of the first message; returns 1 if the message is refused. If the lookup
   * fails, the message stays first until it succeeds or the message's time is over. It uses the
   * publishing connection, because the consuming one may be half-open until its heartbeats fail,
   * and no message should wait for that.
   */
  private int lookUp(Publication first, PublishChannel open) {
    String topic = first.message().topic();
    if (topics.known(topic) != null) {
      return 0;
    }
    try (Channels channels = open.questions(this::watchQuestion)) {
      topics.find(topic, channels);
      return 0;
    } catch (TransportException e) {
      if (e.verdict() == Verdict.REFUSED) {
        first.failWaiting(e);
        return 1;
      }
    } catch (IOException | ShutdownSignalException e) {
      log.debug("Cannot look up topic {}", topic, e);
    }
    publishing.awaitChange(RETRY);
    return 0;
  }

  private void watchQuestion() {
    watch.beginQuestion(System.nanoTime(), settings.rpcTimeout());
  }

  private @Nullable TransportException refusal(Outgoing message, Topic topic) {
    String before = refusals.answer(message.topic());
    if (before != null) {
      return RabbitVerdicts.refused(
          VerdictRule.REFUSED_BEFORE,
          message,
          "was not sent: " + before,
          "grant write permission on the exchange");
    }
    int lanes = topic.lanes();
    return message.lane() >= 0 && message.lane() < lanes
        ? null
        : RabbitVerdicts.refused(
            VerdictRule.NO_TOPIC,
            message,
            "names a lane that is not one of " + lanes,
            "choose one below " + lanes);
  }

  private @Nullable PublishChannel openChannel() {
    PublishChannel last = channel;
    if (last != null && last.isOpen()) {
      return last;
    }
    Optional<Connection> connection = publishing.awaitOpen(RETRY);
    if (connection.isEmpty() || (last != null && !last.awaitReported(RETRY))) {
      return null;
    }
    try {
      // This may be another broker than the one that answered before.
      topics.forgetAll();
      watchQuestion();
      PublishChannel opened = PublishChannel.open(connection.get(), this);
      channel = opened;
      return opened;
    } catch (IOException | ShutdownSignalException e) {
      if (warnings.allows("channel")) {
        log.warn(
            "Cannot open a channel for publishing on {}, retrying: {}",
            settings.hostNames(),
            RabbitVerdicts.describe(e));
      }
      publishing.awaitChange(RETRY);
      return null;
    } finally {
      watch.end();
    }
  }

  @Override
  public void ended(ShutdownSignalException reason, List<Publication> inFlight) {
    int code = RabbitVerdicts.code(reason).orElse(0);
    RabbitVerdicts.largestTaken(reason).ifPresent(bytes -> largestBody = bytes);
    for (String topic : topicsOf(inFlight)) {
      topics.forget(topic);
      if (code == AMQP.ACCESS_REFUSED && RabbitVerdicts.names(reason, topic)) {
        refusals.note(topic, RabbitVerdicts.describe(reason), System.nanoTime());
      }
    }
    if (code != 0 && code != AMQP.REPLY_SUCCESS && warnings.allows("ended " + code)) {
      log.warn(
          "RabbitMQ at {} closed the channel for publishing ({}); the producer resends messages in"
              + " flight",
          settings.hostNames(),
          RabbitVerdicts.describe(reason));
    }
  }

  private static Set<String> topicsOf(List<Publication> publications) {
    Set<String> names = new HashSet<>();
    publications.forEach(each -> names.add(each.message().topic()));
    return names;
  }

  @Override
  public void reported(Map<TopicLane, Long> last) {
    queue.failBehind(
        last, each -> RabbitVerdicts.behind(each.message(), publishing.trouble().text()));
  }
}
