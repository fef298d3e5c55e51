// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Return;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.send.PendingConfirms.MessageDestination;
import io.bowline.rabbitmq.engine.send.RabbitSend.ReturnReason;
import io.bowline.rabbitmq.engine.topology.RabbitMessageConverter;
import io.bowline.transport.Outgoing;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A channel for publishing, in confirm mode before its first message, and used by one lane at a
 * time. Only one thread publishes; answers arrive on the client's thread.
 */
final class PublishChannel {
  private final Channel channel;
  private final PublishChannelPool pool;
  private final PendingConfirms pendingConfirms;
  private volatile @Nullable PublishLane lane;
  private volatile @Nullable ShutdownSignalException endReason;

  private PublishChannel(Channel channel, PublishChannelPool pool, int window) {
    this.channel = channel;
    this.pool = pool;
    this.pendingConfirms = new PendingConfirms(window);
  }

  static PublishChannel of(Channel channel, PublishChannelPool channelPool, int window)
      throws IOException {
    PublishChannel opened = new PublishChannel(channel, channelPool, window);
    channel.addReturnListener(opened::onReturn);
    channel.addConfirmListener(opened::onAck, opened::onNack);
    // The client's confirmSelect would wait a round trip, and store each number.
    channel.asyncRpc(new AMQP.Confirm.Select.Builder().nowait().build());
    channel.addShutdownListener(opened::onShutdown);
    return opened;
  }

  /** The channel's unanswered messages. Guarded by the lane that uses this channel. */
  PendingConfirms pendingConfirms() {
    return pendingConfirms;
  }

  /**
   * Takes the channel from its lane, if that has nothing in flight, and returns whether the channel
   * is free.
   */
  boolean tryDetachFromLane() {
    PublishLane user = lane;
    return user == null || user.tryDetach(this);
  }

  /** Gives a free channel to a lane, if that still needs one. */
  void assignTo(PublishLane newLane) {
    lane = newLane;
    if (!newLane.tryAttach(this)) {
      lane = null;
    }
  }

  /**
   * Whether the channel is open; if not, its end is reported, which the client may not have done
   * yet.
   */
  boolean checkOpenOrReportEnd() {
    ShutdownSignalException reason = endReason == null ? channel.getCloseReason() : endReason;
    if (reason != null) {
      onShutdown(reason);
    }
    return reason == null;
  }

  /**
   * Writes a message that its lane has marked as in flight; the answer arrives later. May block as
   * long as the socket does.
   *
   * @throws IOException if the broker may have received a part of it
   */
  void publish(PublishLane sendingLane, RabbitSend publication) throws IOException {
    Outgoing message = publication.message();
    try {
      channel.basicPublish(
          publication.route().exchange(message),
          publication.route().key(),
          true,
          RabbitMessageConverter.toAmqpProperties(message, publication.route().headers()),
          message.body());
    } catch (AlreadyClosedException _) {
      // Nothing was written: the client checks that the channel is open before it writes the
      // first byte.
      sendingLane.requeueUnwritten(publication, this);
      checkOpenOrReportEnd();
    } catch (IllegalArgumentException e) {
      // Nothing was written: the client refuses names and headers that do not fit into a frame
      // before the first byte.
      sendingLane.requeueUnwritten(publication, this);
      sendingLane.failFirstWaiting(publication, RabbitErrorClassifier.encodingFailure(message, e));
    }
  }

  private void onReturn(Return returnedMessage) {
    PublishLane user = lane;
    if (user != null) {
      String id = returnedMessage.getProperties().getMessageId();
      user.onReturned(
          this,
          new MessageDestination(
              returnedMessage.getExchange(), returnedMessage.getRoutingKey(), id),
          new ReturnReason(returnedMessage.getReplyCode(), returnedMessage.getReplyText()));
    }
  }

  private void onAck(long confirmNumber, boolean multiple) {
    PublishLane user = lane;
    if (user == null) {
      return;
    }
    for (RabbitSend each : user.onAcked(this, confirmNumber, multiple)) {
      pool.onAnswered(each);
      ReturnReason returned = each.returnReason();
      if (returned == null) {
        if (each.route().byTag()) {
          user.routesByTag = true;
        }
        each.confirm();
      } else if (returned.code() == AMQP.NO_ROUTE && isUnroutableByTag(each, user)) {
        each.fail(RabbitErrorClassifier.unboundTagFailure(each.message()));
      } else {
        each.fail(
            RabbitErrorClassifier.returnedFailure(
                each.message(), returned.code(), returned.text()));
      }
    }
  }

  /**
   * Whether a returned message is unroutable because of its tag, rather than because no group has a
   * queue yet. An untagged message counts only if the exchange is known to route by tags.
   */
  private static boolean isUnroutableByTag(RabbitSend unroutable, PublishLane lane) {
    return unroutable.route().byTag() || (lane.routesByTag && unroutable.message().tag() == null);
  }

  private void onNack(long confirmNumber, boolean multiple) {
    PublishLane user = lane;
    if (user != null) {
      user.onNacked(this, confirmNumber, multiple).forEach(pool::onAnswered);
    }
  }

  /** Fails the sends in flight. Further calls have no effect. */
  void onShutdown(ShutdownSignalException reason) {
    endReason = reason;
    PublishLane user = lane;
    pool.onChannelEnded(this, user, reason);
    if (user != null) {
      user.onChannelEnded(this, reason);
    }
  }
}
