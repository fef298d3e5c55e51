// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import io.bowline.transport.Verdict;

/**
 * The possible results of publishing and of opening a connection, what each one proves, and why:
 * the lists in {@code docs/reference/brokers.md}. UNKNOWN unless the opposite is proven.
 */
public enum VerdictRule {
  // basic.ack, and no basic.return before it. A majority of each bound quorum queue has it.
  ACKED(Verdict.UNKNOWN),
  // basic.return 312 NO_ROUTE. It comes before the confirm, and only if no queue took the message.
  UNROUTABLE(Verdict.NOT_STORED),
  // basic.return 312 NO_ROUTE for a tag, or for none where tags route. Other tags are routed, so
  // the lane must not wait for it.
  UNBOUND_TAG(Verdict.REFUSED),
  // basic.return with any other code. RabbitMQ sends none; what it would mean is not known.
  RETURNED(Verdict.UNKNOWN),
  // basic.nack. One queue refused it (full, with reject-publish) or failed; AMQP does not report
  // whether another stored it.
  NACKED(Verdict.UNKNOWN),
  // written, and for the confirm timeout no answer to it or to an earlier message. A quorum queue
  // without a majority is silent, and may store it later.
  LATE(Verdict.UNKNOWN),
  // channel closed by the broker: 403, 404, 405, 406 or another code. It names one message or none
  // of all that were in flight.
  CHANNEL_CLOSED(Verdict.UNKNOWN),
  // channel closed with 403 or 404 that names the exchange, for the last message of the channel.
  // The broker discards the refused message and all after it.
  EXCHANGE_REFUSED(Verdict.REFUSED),
  // channel closed with 406 message size … is larger than … max size …, for messages larger than
  // that. The broker checks the size before it routes; the limit is learnt.
  TOO_LARGE(Verdict.REFUSED),
  // connection closed by the broker: 320, 501 to 506, 530, 540, 541 or another code. What was read
  // before may be stored.
  CONNECTION_CLOSED(Verdict.UNKNOWN),
  // connection lost: end of stream, reset, missed heartbeats, a TLS failure. What was written may
  // have been read.
  CONNECTION_LOST(Verdict.UNKNOWN),
  // channel or connection closed on this side: close of the transport, a failed callback. What was
  // written may have been read.
  ENDED_BY_US(Verdict.UNKNOWN),
  // IOException or another exception from basicPublish or the flush. A part, or all, may have been
  // written.
  WRITE_FAILED(Verdict.UNKNOWN),
  // a write without progress for write.timeout: the connection is cut. A part, or all, may have
  // been written.
  WRITE_STUCK(Verdict.UNKNOWN),
  // not written, behind a message of its lane that was in flight when the channel ended, was
  // refused by a queue, or had no answer in time. Only the publishing thread writes, and had not
  // begun.
  BEHIND(Verdict.NOT_STORED),
  // IllegalArgumentException from basicPublish: headers larger than frame_max, a name of more than
  // 255 bytes. The client encodes both before it writes the first byte.
  UNWRITABLE(Verdict.REFUSED),
  // no connection, no answer to a lookup of the topic, or a full publishing.window, and no progress
  // for the confirm timeout. Only the publishing thread writes, and had not begun.
  UNPUBLISHED(Verdict.NOT_STORED),
  // connection.blocked (memory or disk alarm) until the confirm timeout ended. Nothing is written
  // while the broker says that it takes nothing.
  BLOCKED(Verdict.NOT_STORED),
  // max.outstanding.messages or max.outstanding.bytes reached. It was not taken in.
  FULL(Verdict.NOT_STORED),
  // no exchange of that name; a lane that it has not; a topic of more than 255 bytes. Not written.
  NO_TOPIC(Verdict.REFUSED),
  // 403 from this exchange within the last 10 s. Not written again.
  REFUSED_BEFORE(Verdict.REFUSED),
  // a body over max.message.bytes or the learnt limit, a reserved header, a tag that is no routing
  // key, a replay for a queue that the address does not name. Not written.
  NOT_ALLOWED(Verdict.REFUSED),
  // the transport was closed before. Not written.
  CLOSED(Verdict.REFUSED),
  // when connecting, AuthenticationFailureException (403). The broker refused the user, the
  // password or the certificate's name.
  WRONG_CREDENTIALS(Verdict.REFUSED),
  // when connecting, 530 without the word limit. The virtual host is missing, or not this user's.
  NO_VHOST(Verdict.REFUSED),
  // when connecting, 530 with the word limit. Other connections may close.
  LIMIT(Verdict.UNKNOWN),
  // when connecting, PossibleAuthenticationFailureException. The login ended without an answer; a
  // refusal is a 403.
  CUT_AT_LOGIN(Verdict.UNKNOWN),
  // when connecting, no authentication mechanism in common. The broker named those that it takes.
  NO_MECHANISM(Verdict.REFUSED),
  // when connecting, a TLS handshake that failed over a certificate, a name, a version or an alert.
  // The next try would fail as well.
  TLS_REFUSED(Verdict.REFUSED),
  // when connecting, no TLS on that port.
  NO_TLS(Verdict.REFUSED),
  // when connecting, AMQP without TLS to a port of TLS. A second connection to it agreed on TLS.
  ONLY_TLS(Verdict.REFUSED),
  // when connecting, all else, such as a refused or silent connection. The broker may return.
  UNREACHABLE(Verdict.UNKNOWN);

  private final Verdict verdict;

  VerdictRule(Verdict verdict) {
    this.verdict = verdict;
  }

  /** What it proves; UNKNOWN for rows that are no failure. */
  Verdict verdict() {
    return verdict;
  }

  /** Whether the message itself is at fault, so that others of its topic can be sent. */
  boolean isOfMessage() {
    return this == TOO_LARGE || this == UNWRITABLE || this == NOT_ALLOWED || this == UNBOUND_TAG;
  }
}
