// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import io.bowline.transport.Verdict;

/**
 * The possible results of publishing and of opening a connection, what each one proves, and why.
 * UNKNOWN unless the opposite is proven.
 */
public enum RabbitVerdictRule {
  // The broker sent basic.ack, and no basic.return before it. A majority of each bound quorum
  // queue has the message.
  ACKED(Verdict.UNKNOWN),
  // The broker sent basic.return 312 NO_ROUTE, which comes before the confirm, and only if no
  // queue took the message.
  UNROUTABLE(Verdict.NOT_STORED),
  // The broker sent basic.return 312 NO_ROUTE for a tag, or for a message without one where
  // tags route. Other tags are routed, so the lane must not wait for this message.
  UNBOUND_TAG(Verdict.REFUSED),
  // The broker sent basic.return with a code other than 312. RabbitMQ never does, so the
  // meaning is not known.
  RETURNED(Verdict.UNKNOWN),
  // The broker sent basic.nack: one queue refused the message (full, with reject-publish) or
  // failed. AMQP does not report whether another stored it.
  NACKED(Verdict.UNKNOWN),
  // The message was written, but neither it nor an earlier one was answered for the confirm
  // timeout. A quorum queue without a majority is silent, and may store it later.
  LATE(Verdict.UNKNOWN),
  // The broker closed the channel with 403, 404, 405, 406 or another code. Its reason concerns
  // at most one of the messages in flight.
  CHANNEL_CLOSED(Verdict.UNKNOWN),
  // The broker closed the channel with a 403 or 404 that names the exchange, and this was the
  // channel's last message. The broker discards the refused message and all after it.
  EXCHANGE_REFUSED(Verdict.REFUSED),
  // The broker closed the channel with "406 message size … is larger than … max size …", and
  // this message exceeds that size. The broker checks the size before it routes; the limit is
  // remembered.
  TOO_LARGE(Verdict.REFUSED),
  // The broker closed the connection with 320, 501 to 506, 530, 540, 541 or another code.
  // Messages that it had read may be stored.
  CONNECTION_CLOSED(Verdict.UNKNOWN),
  // The connection was lost: end of stream, reset, missed heartbeats or a TLS failure. The
  // broker may have read what was written.
  CONNECTION_LOST(Verdict.UNKNOWN),
  // The transport closed the channel or connection, because it was closed itself or a callback
  // failed. The broker may have read what was written.
  ENDED_BY_US(Verdict.UNKNOWN),
  // basicPublish or the flush threw an IOException or another exception. A part or all of the
  // message may have been written.
  WRITE_FAILED(Verdict.UNKNOWN),
  // A write made no progress for write.timeout, so the connection was cut. A part or all of the
  // message may have been written.
  WRITE_STUCK(Verdict.UNKNOWN),
  // The message waited behind one of its lane that was in flight when the channel ended, was
  // refused by a queue, or had no answer in time. The publishing thread, the only writer, had
  // not begun to write it.
  BEHIND(Verdict.NOT_STORED),
  // IllegalArgumentException from basicPublish: headers larger than frame_max, a name of more than
  // 255 bytes. The client encodes both before it writes the first byte.
  UNWRITABLE(Verdict.REFUSED),
  // The message waited without progress for the confirm timeout: for a connection, the lookup
  // of its topic, or room in publishing.window. The publishing thread, the only writer, had not
  // begun to write it.
  UNPUBLISHED(Verdict.NOT_STORED),
  // A memory or disk alarm (connection.blocked) lasted until the confirm timeout ended. Nothing
  // is written while the connection is blocked.
  BLOCKED(Verdict.NOT_STORED),
  // max.outstanding.messages or max.outstanding.bytes was reached, so the message was not
  // queued.
  FULL(Verdict.NOT_STORED),
  // The message was not written: its exchange or lane does not exist, or its topic has more
  // than 255 bytes.
  NO_TOPIC(Verdict.REFUSED),
  // The message was not written, since its exchange answered with 403 within the last 10 s.
  REFUSED_BEFORE(Verdict.REFUSED),
  // The message was not written: its body exceeds max.message.bytes or the broker's known
  // limit, it has a reserved header or a tag that is no routing key, or it is a replay for a
  // queue that the address does not name.
  NOT_ALLOWED(Verdict.REFUSED),
  // The message was not written, since the transport was already closed.
  CLOSED(Verdict.REFUSED),
  // Connecting failed with AuthenticationFailureException (403): the broker refused the user,
  // the password or the certificate's name.
  WRONG_CREDENTIALS(Verdict.REFUSED),
  // Connecting failed with 530 without the word "limit": the virtual host is missing, or this
  // user may not use it.
  NO_VHOST(Verdict.REFUSED),
  // Connecting failed with 530 and the word "limit". That may pass when other connections
  // close.
  LIMIT(Verdict.UNKNOWN),
  // Connecting failed with PossibleAuthenticationFailureException: the login ended without an
  // answer, whereas a refusal is a 403.
  CUT_AT_LOGIN(Verdict.UNKNOWN),
  // Connecting failed, since none of the authentication mechanisms that the broker named is the
  // configured one.
  NO_MECHANISM(Verdict.REFUSED),
  // The TLS handshake failed because of a certificate, a name, a version or an alert. The next
  // try would fail as well.
  TLS_REFUSED(Verdict.REFUSED),
  // Connecting with TLS failed, since the port does not use TLS.
  NO_TLS(Verdict.REFUSED),
  // Connecting without TLS failed, and a second connection showed that the port uses TLS.
  ONLY_TLS(Verdict.REFUSED),
  // Connecting failed for any other reason, such as a refused or silent connection. The broker
  // may return.
  UNREACHABLE(Verdict.UNKNOWN);

  private final Verdict verdict;

  RabbitVerdictRule(Verdict verdict) {
    this.verdict = verdict;
  }

  /** What this outcome proves about the message or connection; UNKNOWN if it is no failure. */
  Verdict verdict() {
    return verdict;
  }

  /** Whether the message itself is at fault, so that others of its topic can be sent. */
  boolean isMessageFault() {
    return this == TOO_LARGE || this == UNWRITABLE || this == NOT_ALLOWED || this == UNBOUND_TAG;
  }
}
