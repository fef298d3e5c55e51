// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ChannelContinuationTimeoutException;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.ChannelBudget;
import io.bowline.rabbitmq.engine.connect.ConnectionWithSocket;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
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
final class PublishChannelPool {
  /** Bodies up to this size are assumed to be within the broker's limit, in bytes. */
  private static final int ASSUMED_SAFE_BODY_BYTES = 4096;

  private final ConnectionWithSocket openConnection;
  private final Connection connection;
  private final ChannelListener channelListener;
  private final WriteProgressTracker progress;
  private final Executor openExecutor;
  private final ChannelBudget budget;
  private final int windowSize;
  private final Set<PublishChannel> openChannels = ConcurrentHashMap.newKeySet();
  private final Queue<PublishChannel> unassignedChannels = new ConcurrentLinkedQueue<>();
  private final AtomicInteger channelsBeingOpened = new AtomicInteger();
  private final Set<PublishLane> lanesAwaitingChannel = new LinkedHashSet<>();
  private boolean channelsScarce;
  private volatile boolean abandoned;

  /** The largest body that this broker is known to accept. */
  private volatile int largestSafeBodyBytes = ASSUMED_SAFE_BODY_BYTES;

  /** The broker's limit for a body, once it has named it. */
  private volatile int maxBodyBytes = Integer.MAX_VALUE;

  /** Receives what happens to the channels, on any thread. */
  interface ChannelListener {
    /** A channel is ready to be assigned. */
    void onChannelOpened();

    /** A channel could not be opened. This call may wait, which delays the next attempt. */
    void onOpenFailed(Exception why);

    /** A channel has ended. Called before the results of its sends in flight are reported. */
    void onChannelEnded(String topic, ShutdownSignalException reason);
  }

  PublishChannelPool(
      ConnectionWithSocket openConnection,
      RabbitSettings settings,
      ChannelBudget budget,
      WriteProgressTracker progress,
      Executor openExecutor,
      ChannelListener channelListener) {
    this.openConnection = openConnection;
    this.connection = openConnection.connection();
    this.channelListener = channelListener;
    this.progress = progress;
    this.openExecutor = openExecutor;
    this.budget = budget;
    this.windowSize = settings.maxUnconfirmedPerLane();
  }

  private int maxChannels() {
    return Math.min(budget.maxPublishingChannels(), AmqpChannels.maxChannels(connection));
  }

  /**
   * Whether the connection has channels that the budget no longer allows; only a new connection
   * frees them.
   */
  boolean isOverBudget() {
    return openChannels.size() > maxChannels();
  }

  ConnectionWithSocket openConnection() {
    return openConnection;
  }

  boolean isOpen() {
    return !abandoned && connection.isOpen();
  }

  int maxBodyBytes() {
    return maxBodyBytes;
  }

  /** Whether the broker may close the channel over the size of this message. */
  boolean mayBeTooLarge(RabbitSend publication) {
    return publication.message().body().length > largestSafeBodyBytes;
  }

  /** Notes that a lane needs a channel; it is woken when it has one. */
  void requestChannel(PublishLane lane) {
    lanesAwaitingChannel.add(lane);
  }

  /** Whether a lane waits for a channel. */
  boolean hasLanesAwaitingChannel() {
    return !lanesAwaitingChannel.isEmpty();
  }

  /**
   * Whether the channel limit is reached while lanes wait, so that other lanes must give up their
   * channels.
   */
  boolean areChannelsScarce() {
    return channelsScarce;
  }

  /** Gives channels to the lanes that wait, the longest waiting first, and opens more. */
  void assignChannels() {
    if (lanesAwaitingChannel.isEmpty()) {
      return;
    }
    lanesAwaitingChannel.removeIf(lane -> !lane.needsChannel());
    Iterator<PublishLane> lanes = lanesAwaitingChannel.iterator();
    Iterator<PublishChannel> used = openChannels.iterator();
    while (lanes.hasNext()) {
      PublishChannel free = takeFreeChannel(used);
      if (free == null) {
        break;
      }
      free.assignTo(lanes.next());
      lanes.remove();
    }
    while (channelsBeingOpened.get() + unassignedChannels.size() < lanesAwaitingChannel.size()
        && channelsBeingOpened.get() + openChannels.size() < maxChannels()) {
      channelsBeingOpened.incrementAndGet();
      openExecutor.execute(this::openChannel);
    }
    channelsScarce = !lanesAwaitingChannel.isEmpty() && openChannels.size() >= maxChannels();
  }

  private @Nullable PublishChannel takeFreeChannel(Iterator<PublishChannel> used) {
    for (PublishChannel next = unassignedChannels.poll();
        next != null;
        next = unassignedChannels.poll()) {
      if (next.tryDetachFromLane()) {
        return next;
      }
    }
    while (openChannels.size() >= maxChannels() && used.hasNext()) {
      PublishChannel next = used.next();
      if (next.tryDetachFromLane()) {
        return next;
      }
    }
    return null;
  }

  private void openChannel() {
    try {
      PublishChannel opened = PublishChannel.of(newChannel(), this, windowSize);
      openChannels.add(opened);
      if (opened.checkOpenOrReportEnd()) {
        unassignedChannels.add(opened);
      }
    } catch (IOException | RuntimeException e) {
      if (isOpen()) {
        channelListener.onOpenFailed(e);
      }
    } finally {
      channelsBeingOpened.decrementAndGet();
      channelListener.onChannelOpened();
    }
  }

  private Channel newChannel() throws IOException {
    long behind = progress.lastSequence();
    try {
      Channel channel = AmqpChannels.open(connection);
      progress.onAnswered(behind);
      return channel;
    } catch (ChannelContinuationTimeoutException e) {
      // The channel is usable despite the timeout: on a slow link its request waits behind
      // messages, and the broker reads it before what follows.
      return (Channel) e.getChannel();
    }
  }

  /** The broker has answered a message, on the client's thread. */
  void onAnswered(RabbitSend publication) {
    progress.onAnswered(publication.writeSequence());
    if (mayBeTooLarge(publication)) {
      largestSafeBodyBytes = publication.message().body().length;
    }
  }

  void onChannelEnded(
      PublishChannel channel, @Nullable PublishLane lane, ShutdownSignalException reason) {
    RabbitErrorClassifier.parseMaxBodyBytes(reason)
        .ifPresent(bytes -> {
          maxBodyBytes = bytes;
          largestSafeBodyBytes = bytes;
        });
    if (lane != null && openChannels.contains(channel)) {
      channelListener.onChannelEnded(lane.name().topic(), reason);
    }
    openChannels.remove(channel);
  }

  /** Ends all channels; sends in flight are UNKNOWN. The caller ends the connection. */
  void abandonChannels(Throwable why) {
    ShutdownSignalException reason = new ShutdownSignalException(false, true, null, connection);
    reason.initCause(why);
    endAllChannels(reason);
  }

  private void endAllChannels(ShutdownSignalException reason) {
    abandoned = true;
    openChannels.forEach(channel -> channel.onShutdown(reason));
  }

  /** Hands all lanes over to the next connection, after this one has ended. */
  void releaseLanesForNextConnection() {
    endAllChannels(connection.getCloseReason());
    lanesAwaitingChannel.forEach(PublishLane::scheduleIfWaiting);
  }
}
