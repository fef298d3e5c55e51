// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.LogSafeText;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@link RabbitVerdictRule} for the result of a publish, and writes the error message.
 */
public final class RabbitErrorClassifier {
  /**
   * Matches a reply such as "message size 20971520 is larger than configured max size 16777216".
   */
  private static final Pattern TOO_LARGE_PATTERN =
      Pattern.compile("message size (\\d+) is larger than (?:configured )?max size (\\d+)");

  private RabbitErrorClassifier() {}

  /** The failure of a message that the broker has returned. */
  public static TransportException returnedFailure(Outgoing message, int code, String text) {
    if (code != AMQP.NO_ROUTE) {
      String seen = "was returned: " + code + " " + text;
      return sendFailure(RabbitVerdictRule.RETURNED, message, seen, "look it up");
    }
    return sendFailure(
        RabbitVerdictRule.UNROUTABLE,
        message,
        "was returned as unroutable (312 " + text + ")",
        "no group has a queue for this lane: ensure the topic with its groups, or start a consumer,"
            + " before the first send. If the queues of an existing exchange are bound by routing"
            + " keys, set one with Message.tag");
  }

  /** The failure of a message that the broker returned from an exchange that routes by tags. */
  public static TransportException unboundTagFailure(Outgoing message) {
    String tag = message.tag();
    return sendFailure(
        RabbitVerdictRule.UNBOUND_TAG,
        message,
        tag == null
            ? "was returned as unroutable: it has no tag, and the exchange routes by tags"
            : "was returned as unroutable: no queue is bound for its tag '%s'"
                .formatted(LogSafeText.formatName(tag)),
        "check the tag, bind a queue for it, or give the exchange an alternate exchange");
  }

  /** The failure of a message that a queue refused. */
  public static TransportException nackFailure(Outgoing message) {
    return sendFailure(
        RabbitVerdictRule.NACKED,
        message,
        "was refused by a queue (basic.nack)",
        "the queue of one group is full (overflow=reject-publish) or failing: start or scale up its"
            + " consumers, or raise max-length. Until then the lane waits for that group, and the"
            + " other groups may receive this message again at each attempt");
  }

  /** The failure of a message whose channel or connection ended before the answer. */
  public static TransportException channelEndedFailure(
      Outgoing message, ShutdownSignalException reason) {
    RabbitVerdictRule row = ruleForShutdown(reason);
    if (row == RabbitVerdictRule.CHANNEL_CLOSED && provesTooLarge(message, reason)) {
      return sendFailure(
          RabbitVerdictRule.TOO_LARGE,
          message,
          "is larger than RabbitMQ takes: " + describe(reason),
          "raise max_message_size there, or send a reference instead");
    }
    return sendFailure(
        row,
        message,
        "was in flight when its channel to RabbitMQ ended: " + describe(reason),
        "it may be stored; resend it under the same id");
  }

  /** The rule that applies to the sends in flight when a channel ends for this reason. */
  static RabbitVerdictRule ruleForShutdown(ShutdownSignalException reason) {
    if (reason.isInitiatedByApplication()) {
      return ruleForLocalClose(reason.getCause());
    }
    if (reason.getReason() instanceof AMQP.Channel.Close) {
      return RabbitVerdictRule.CHANNEL_CLOSED;
    }
    return reason.getReason() instanceof AMQP.Connection.Close
        ? RabbitVerdictRule.CONNECTION_CLOSED
        : RabbitVerdictRule.CONNECTION_LOST;
  }

  private static RabbitVerdictRule ruleForLocalClose(@Nullable Throwable why) {
    if (why instanceof StuckWriteException) {
      return RabbitVerdictRule.WRITE_STUCK;
    }
    return why == null || why instanceof ClosedHereException
        ? RabbitVerdictRule.ENDED_BY_US
        : RabbitVerdictRule.WRITE_FAILED;
  }

  /**
   * The failure of a channel's last message, when the broker closed the channel because of that
   * message's exchange.
   */
  public static TransportException exchangeRefusedFailure(
      Outgoing message, ShutdownSignalException reason) {
    return sendFailure(
        RabbitVerdictRule.EXCHANGE_REFUSED,
        message,
        "was refused: " + describe(reason),
        "grant write permission on the exchange, or create the topic first");
  }

  /**
   * The failure of a message that waited behind a failed one; {@code waitReason} is the reason why
   * sends wait.
   */
  public static TransportException behindFailedSendFailure(Outgoing message, String waitReason) {
    return sendFailure(
        RabbitVerdictRule.BEHIND,
        message,
        "was not written when an earlier one of its lane failed" + waitReason,
        "resend it after that one");
  }

  /** The failure of a message whose body exceeds a known limit. */
  public static TransportException tooLargeFailure(Outgoing message, int maxBodyBytes) {
    return sendFailure(
        RabbitVerdictRule.NOT_ALLOWED,
        message,
        "has " + message.body().length + " bytes, and the largest body is " + maxBodyBytes,
        "raise max.message.bytes and RabbitMQ's max_message_size, or send a reference instead");
  }

  /** The failure of a message that the client cannot encode. */
  public static TransportException encodingFailure(Outgoing message, IllegalArgumentException why) {
    return sendFailure(
        RabbitVerdictRule.UNWRITABLE,
        message,
        "cannot be written: " + why.getMessage(),
        "move what is long from the headers into the body");
  }

  /** The failure of a message that was published, but that the broker did not answer in time. */
  public static TransportException confirmTimeoutFailure(
      Outgoing message, Duration waited, String waitReason) {
    return sendFailure(
        RabbitVerdictRule.LATE,
        message,
        "was published, but neither it nor an earlier message was confirmed for "
            + waited
            + waitReason,
        "it may be stored; a quorum queue without a majority answers like that");
  }

  /**
   * The failure of a message that timed out in the queue of the publisher, the only thread that
   * writes.
   */
  public static TransportException neverPublishedFailure(
      Outgoing message, Duration waited, SendDelayReason whileWaiting) {
    return sendFailure(
        whileWaiting.blocked() ? RabbitVerdictRule.BLOCKED : RabbitVerdictRule.UNPUBLISHED,
        message,
        "could not be published within " + waited + whileWaiting.text(),
        "check that RabbitMQ can be reached, has no alarm, and that the queues of the lane have a"
            + " majority");
  }

  /**
   * Why sends wait.
   *
   * @param blocked whether the broker has blocked publishers
   * @param text appended to an error message; empty if nothing is wrong
   */
  public record SendDelayReason(boolean blocked, String text) {}

  /** The failure of a message that found too many sends in flight. */
  public static TransportException queueFullFailure(Outgoing message, String reachedLimit) {
    return sendFailure(
        RabbitVerdictRule.FULL,
        message,
        "found the send queue full (" + reachedLimit + ")",
        "send slower, or raise max.outstanding.messages or max.outstanding.bytes");
  }

  /** The exception for a request or declaration that failed. */
  public static TransportException requestFailure(String operation, Throwable failure) {
    int code = replyCode(failure).orElse(0);
    boolean refused =
        code == AMQP.NOT_FOUND
            || code == AMQP.ACCESS_REFUSED
            || code == AMQP.PRECONDITION_FAILED
            || code == AMQP.RESOURCE_LOCKED;
    return new TransportException(
        refused ? Verdict.REFUSED : Verdict.UNKNOWN,
        "RabbitMQ was asked to "
            + operation
            + " and answered: "
            + describe(failure)
            + (code == AMQP.ACCESS_REFUSED ? "; grant it by rabbitmqctl set_permissions" : ""),
        failure);
  }

  /** Whether the broker refused a request for lack of a permission. */
  public static boolean isForbidden(Throwable failure) {
    return replyCode(failure).orElse(0) == AMQP.ACCESS_REFUSED;
  }

  /** The reply code of the broker, if it sent one. */
  public static OptionalInt replyCode(@Nullable Throwable failure) {
    return AmqpFailureReason.fromException(failure).code();
  }

  /** The reply text of the broker, or the client's message. */
  public static String describe(@Nullable Throwable failure) {
    return AmqpFailureReason.fromException(failure).text();
  }

  /** The broker's limit for a body, if it closed the channel over a larger one. */
  public static OptionalInt parseMaxBodyBytes(ShutdownSignalException reason) {
    Matcher found = TOO_LARGE_PATTERN.matcher(describe(reason));
    return replyCode(reason).orElse(0) == AMQP.PRECONDITION_FAILED && found.find()
        ? OptionalInt.of((int) Math.min(Integer.MAX_VALUE, Long.parseLong(found.group(2))))
        : OptionalInt.empty();
  }

  /** Whether the broker closed the channel over this exchange: missing, or not allowed. */
  public static boolean isCausedByExchange(ShutdownSignalException reason, String exchange) {
    int code = replyCode(reason).orElse(0);
    String shown = exchange.equals(RabbitNames.DEFAULT_EXCHANGE) ? "amq.default" : exchange;
    return (code == AMQP.NOT_FOUND || code == AMQP.ACCESS_REFUSED)
        && describe(reason).contains("exchange '" + shown + "'");
  }

  private static boolean provesTooLarge(Outgoing message, ShutdownSignalException reason) {
    OptionalInt taken = parseMaxBodyBytes(reason);
    return taken.isPresent() && message.body().length > taken.getAsInt();
  }

  /** The failure of a send, with the verdict of a rule. */
  public static TransportException sendFailure(
      RabbitVerdictRule rule, Outgoing message, String whatHappened, String advice) {
    String text =
        "Message "
            + LogSafeText.formatName(message.messageId())
            + " to "
            + LogSafeText.formatName(message.topic())
            + ", lane "
            + message.lane()
            + ", "
            + whatHappened
            + "; "
            + advice;
    if (rule == RabbitVerdictRule.UNBOUND_TAG) {
      return TransportException.unroutable(text);
    }
    return rule.isMessageFault()
        ? TransportException.ofMessage(text, null)
        : new TransportException(rule.verdict(), text);
  }

  /** The transport itself, not the broker, ended the channel. */
  public static final class ClosedHereException extends IOException {
    private static final long serialVersionUID = 1;

    public ClosedHereException(String why) {
      super(why);
    }
  }

  /** The transport cut the connection because a write did not end. */
  public static final class StuckWriteException extends IOException {
    private static final long serialVersionUID = 1;

    public StuckWriteException(String why) {
      super(why);
    }
  }
}
