// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ChannelContinuationTimeoutException;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.ChannelBudget;
import io.bowline.rabbitmq.engine.connect.Channels;
import io.bowline.rabbitmq.engine.connect.OpenConnection;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import java.io.IOException;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The channels of one publishing connection. Each lane has its own, because the broker closes a
 * channel over one message, and blocks it over one queue. At their limit, lanes take turns. They
 * are never closed from this side: the client would reuse the number of a channel whose close the
 * broker answers late. Channels are assigned by the publishing thread, and opened by others.
 */
final class PublishChannels {
  /** Bodies up to this size are assumed to be within the broker's limit, in bytes. */
  private static final int SMALL_BODY = 4096;

  private final OpenConnection socket;
  private final Connection connection;
  private final Events events;
  private final WriteProgress progress;
  private final Executor openers;
  private final ChannelBudget budget;
  private final int window;
  private final Set<PublishChannel> open = ConcurrentHashMap.newKeySet();
  private final Queue<PublishChannel> unused = new ConcurrentLinkedQueue<>();
  private final AtomicInteger opening = new AtomicInteger();
  private final Set<PublishLane> wanting = new LinkedHashSet<>();
  private boolean scarce;
  private volatile boolean givenUp;

  /** The largest body that this broker is known to accept. */
  private volatile int safeBody = SMALL_BODY;

  /** The broker's limit for a body, once it has named it. */
  private volatile int largestBody = Integer.MAX_VALUE;

  /** Receives what happens to the channels, on any thread. */
  interface Events {
    /** A channel is ready to be assigned. */
    void opened();

    /** A channel could not be opened. This call may wait, which delays the next attempt. */
    void cannotOpen(Exception why);

    /** A channel has ended. Called before the results of its sends in flight are reported. */
    void ended(String topic, ShutdownSignalException reason);
  }

  PublishChannels(
      OpenConnection socket,
      RabbitSettings settings,
      ChannelBudget budget,
      WriteProgress progress,
      Executor openers,
      Events events) {
    this.socket = socket;
    this.connection = socket.connection();
    this.events = events;
    this.progress = progress;
    this.openers = openers;
    this.budget = budget;
    this.window = settings.publishingWindow();
  }

  private int most() {
    return Math.min(budget.publishing(), Channels.most(connection));
  }

  /**
   * Whether the connection has channels that the budget no longer allows; only a new connection
   * frees them.
   */
  boolean isOverBudget() {
    return open.size() > most();
  }

  OpenConnection socket() {
    return socket;
  }

  boolean isOpen() {
    return !givenUp && connection.isOpen();
  }

  int largestBody() {
    return largestBody;
  }

  /** Whether the broker may close the channel over the size of this message. */
  boolean isRisky(Publication publication) {
    return publication.message().body().length > safeBody;
  }

  /** Notes that a lane needs a channel; it is woken when it has one. */
  void request(PublishLane lane) {
    wanting.add(lane);
  }

  /** Whether a lane waits for a channel. */
  boolean isWanted() {
    return !wanting.isEmpty();
  }

  /** Whether a lane waits for the channel of another one. */
  boolean isScarce() {
    return scarce;
  }

  /** Gives channels to the lanes that wait, the longest waiting first, and opens more. */
  void assign() {
    if (wanting.isEmpty()) {
      return;
    }
    wanting.removeIf(lane -> !lane.needsChannel());
    Iterator<PublishLane> lanes = wanting.iterator();
    Iterator<PublishChannel> used = open.iterator();
    while (lanes.hasNext()) {
      PublishChannel free = free(used);
      if (free == null) {
        break;
      }
      free.assign(lanes.next());
      lanes.remove();
    }
    while (opening.get() + unused.size() < wanting.size() && opening.get() + open.size() < most()) {
      opening.incrementAndGet();
      openers.execute(this::openOne);
    }
    scarce = !wanting.isEmpty() && open.size() >= most();
  }

  private @Nullable PublishChannel free(Iterator<PublishChannel> used) {
    for (PublishChannel next = unused.poll(); next != null; next = unused.poll()) {
      if (next.release()) {
        return next;
      }
    }
    while (open.size() >= most() && used.hasNext()) {
      PublishChannel next = used.next();
      if (next.release()) {
        return next;
      }
    }
    return null;
  }

  private void openOne() {
    try {
      PublishChannel opened = PublishChannel.of(newChannel(), this, window);
      open.add(opened);
      if (opened.checkOpen()) {
        unused.add(opened);
      }
    } catch (IOException | RuntimeException e) {
      if (isOpen()) {
        events.cannotOpen(e);
      }
    } finally {
      opening.decrementAndGet();
      events.opened();
    }
  }

  private Channel newChannel() throws IOException {
    long behind = progress.lastSequence();
    try {
      Channel channel = Channels.open(connection);
      progress.answered(behind);
      return channel;
    } catch (ChannelContinuationTimeoutException e) {
      // The channel is usable despite the timeout: on a slow link its request waits behind
      // messages, and the broker reads it before what follows.
      return (Channel) e.getChannel();
    }
  }

  /** The broker has answered a message, on the client's thread. */
  void answered(Publication publication) {
    progress.answered(publication.sequence());
    if (isRisky(publication)) {
      safeBody = publication.message().body().length;
    }
  }

  void ended(PublishChannel channel, @Nullable PublishLane lane, ShutdownSignalException reason) {
    RabbitVerdicts.largestTaken(reason)
        .ifPresent(
            bytes -> {
              largestBody = bytes;
              safeBody = bytes;
            });
    if (lane != null && open.contains(channel)) {
      events.ended(lane.name().topic(), reason);
    }
    open.remove(channel);
  }

  /** Ends all channels; sends in flight are UNKNOWN. The caller ends the connection. */
  void giveUp(Throwable why) {
    ShutdownSignalException reason = new ShutdownSignalException(false, true, null, connection);
    reason.initCause(why);
    end(reason);
  }

  private void end(ShutdownSignalException reason) {
    givenUp = true;
    open.forEach(channel -> channel.ended(reason));
  }

  /** Hands all lanes over to the next connection, after this one has ended. */
  void leave() {
    end(connection.getCloseReason());
    wanting.forEach(PublishLane::wake);
  }
}
