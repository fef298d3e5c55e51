// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Return;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.send.PendingConfirms.Address;
import io.bowline.rabbitmq.engine.send.Publication.Returned;
import io.bowline.rabbitmq.engine.topology.RabbitMessages;
import io.bowline.transport.Outgoing;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A channel for publishing, in confirm mode before its first message, and used by one lane at a
 * time. Only one thread publishes; answers arrive on the client's thread.
 */
final class PublishChannel {
  private final Channel channel;
  private final PublishChannels all;
  private final PendingConfirms pending;
  private volatile @Nullable PublishLane lane;
  private volatile @Nullable ShutdownSignalException end;

  private PublishChannel(Channel channel, PublishChannels all, int window) {
    this.channel = channel;
    this.all = all;
    this.pending = new PendingConfirms(window);
  }

  static PublishChannel of(Channel channel, PublishChannels all, int window) throws IOException {
    PublishChannel opened = new PublishChannel(channel, all, window);
    channel.addReturnListener(opened::returned);
    channel.addConfirmListener(opened::acked, opened::nacked);
    // The client's confirmSelect would wait a round trip, and store each number.
    channel.asyncRpc(new AMQP.Confirm.Select.Builder().nowait().build());
    channel.addShutdownListener(opened::ended);
    return opened;
  }

  /** The channel's unanswered messages. Guarded by the lane that uses this channel. */
  PendingConfirms pending() {
    return pending;
  }

  /**
   * Takes the channel from its lane, if that has nothing in flight, and returns whether the channel
   * is free.
   */
  boolean release() {
    PublishLane user = lane;
    return user == null || user.detach(this);
  }

  /** Gives a free channel to a lane, if that still needs one. */
  void assign(PublishLane user) {
    lane = user;
    if (!user.attach(this)) {
      lane = null;
    }
  }

  /**
   * Whether the channel is open; if not, its end is reported, which the client may not have done
   * yet.
   */
  boolean checkOpen() {
    ShutdownSignalException reason = end == null ? channel.getCloseReason() : end;
    if (reason != null) {
      ended(reason);
    }
    return reason == null;
  }

  /**
   * Writes a message that its lane has begun; the answer arrives later. May block as long as the
   * socket does.
   *
   * @throws IOException if the broker may have received a part of it
   */
  void publish(PublishLane user, Publication publication) throws IOException {
    Outgoing message = publication.message();
    try {
      channel.basicPublish(
          publication.route().exchange(message),
          publication.route().key(),
          true,
          RabbitMessages.properties(message, publication.route().headers()),
          message.body());
    } catch (AlreadyClosedException e) {
      // Nothing was written: the client checks that the channel is open before it writes the
      // first byte.
      user.withdraw(publication, this);
      checkOpen();
    } catch (IllegalArgumentException e) {
      // Nothing was written: the client refuses names and headers that do not fit into a frame
      // before the first byte.
      user.withdraw(publication, this);
      user.refuse(publication, RabbitVerdicts.unwritable(message, e));
    }
  }

  private void returned(Return back) {
    PublishLane user = lane;
    if (user != null) {
      String id = back.getProperties().getMessageId();
      user.returned(
          this,
          new Address(back.getExchange(), back.getRoutingKey(), id),
          new Returned(back.getReplyCode(), back.getReplyText()));
    }
  }

  private void acked(long number, boolean multiple) {
    PublishLane user = lane;
    if (user == null) {
      return;
    }
    for (Publication each : user.acked(this, number, multiple)) {
      all.answered(each);
      Returned returned = each.returned();
      if (returned == null) {
        if (each.route().byTag()) {
          user.routesByTag = true;
        }
        each.confirm();
      } else if (returned.code() == AMQP.NO_ROUTE && isOwnFault(each, user)) {
        each.fail(RabbitVerdicts.unboundTag(each.message()));
      } else {
        each.fail(RabbitVerdicts.returned(each.message(), returned.code(), returned.text()));
      }
    }
  }

  /**
   * Whether a message is unroutable because of its tag. An untagged one waits for the first group
   * instead, unless the exchange is known to route by tags.
   */
  private static boolean isOwnFault(Publication unroutable, PublishLane lane) {
    return unroutable.route().byTag() || (lane.routesByTag && unroutable.message().tag() == null);
  }

  private void nacked(long number, boolean multiple) {
    PublishLane user = lane;
    if (user != null) {
      user.nacked(this, number, multiple).forEach(all::answered);
    }
  }

  /** Fails the sends in flight. Further calls have no effect. */
  void ended(ShutdownSignalException reason) {
    end = reason;
    PublishLane user = lane;
    all.ended(this, user, reason);
    if (user != null) {
      user.ended(this, reason);
    }
  }
}
