// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.transport.Verdict;
import org.jspecify.annotations.Nullable;

/**
 * The possible results of publishing and of opening a connection, what each one proves, and why:
 * the table in {@code docs/transports.md}, row by row. UNKNOWN unless the opposite is proven.
 */
enum VerdictRule {
  ACKED(
      null,
      "`basic.ack`, and no `basic.return` before it",
      "a majority of each bound quorum queue has it"),
  UNROUTABLE(
      Verdict.NOT_STORED,
      "`basic.return` 312 NO_ROUTE",
      "it comes before the confirm, and only if no queue took the message"),
  RETURNED(
      Verdict.UNKNOWN,
      "`basic.return` with any other code",
      "RabbitMQ sends none; what it would mean is not known"),
  NACKED(
      Verdict.UNKNOWN,
      "`basic.nack`",
      "one queue refused it (full, with `reject-publish`) or failed; AMQP does not report whether"
          + " another stored it"),
  LATE(
      Verdict.UNKNOWN,
      "written, and for the confirm timeout no answer to it or to an earlier message",
      "a quorum queue without a majority is silent, and may store it later"),
  CHANNEL_CLOSED(
      Verdict.UNKNOWN,
      "channel closed by the broker: 403, 404, 405, 406 or another code",
      "it names one message or none of all that were in flight"),
  EXCHANGE_REFUSED(
      Verdict.REFUSED,
      "– with 403 or 404 that names the exchange, for the last message of the channel",
      "the broker discards the refused message and all after it"),
  TOO_LARGE(
      Verdict.REFUSED,
      "– with 406 `message size … is larger than … max size …`, for messages larger than that",
      "the broker checks the size before it routes; the limit is learnt"),
  CONNECTION_CLOSED(
      Verdict.UNKNOWN,
      "connection closed by the broker: 320, 501 to 506, 530, 540, 541 or another code",
      "what was read before may be stored"),
  CONNECTION_LOST(
      Verdict.UNKNOWN,
      "connection lost: end of stream, reset, missed heartbeats, a TLS failure",
      "what was written may have been read"),
  ENDED_BY_US(
      Verdict.UNKNOWN,
      "channel or connection closed on this side: `close` of the transport, a failed callback",
      "the same"),
  WRITE_FAILED(
      Verdict.UNKNOWN,
      "`IOException` or another exception from `basicPublish` or the flush",
      "a part, or all, may have been written"),
  WRITE_STUCK(
      Verdict.UNKNOWN,
      "a write without progress for `write.timeout`: the connection is cut",
      "the same"),
  BEHIND(
      Verdict.NOT_STORED,
      "not written, behind a message of its lane that was in flight when the channel ended, was"
          + " refused by a queue, or had no answer in time",
      "only the publishing thread writes, and had not begun"),
  UNWRITABLE(
      Verdict.REFUSED,
      "`IllegalArgumentException` from `basicPublish`: headers larger than `frame_max`, a name of"
          + " more than 255 bytes",
      "the client encodes both before it writes the first byte"),
  UNPUBLISHED(
      Verdict.NOT_STORED,
      "no connection, no answer to a lookup of the topic, or a full `publishing.window`, and no"
          + " progress for the confirm timeout",
      "only the publishing thread writes, and had not begun"),
  BLOCKED(
      Verdict.NOT_STORED,
      "`connection.blocked` (memory or disk alarm) until the confirm timeout ended",
      "nothing is written while the broker says that it takes nothing"),
  FULL(
      Verdict.NOT_STORED,
      "`max.outstanding.messages` or `max.outstanding.bytes` reached",
      "it was not taken in"),
  NO_TOPIC(
      Verdict.REFUSED,
      "no exchange of that name; a lane that it has not; a topic of more than 255 bytes",
      "not written"),
  REFUSED_BEFORE(
      Verdict.REFUSED, "403 from this exchange within the last 10 s", "not written again"),
  NOT_ALLOWED(
      Verdict.REFUSED,
      "a body over `max.message.bytes` or the learnt limit, a reserved header",
      "not written"),
  CLOSED(Verdict.REFUSED, "the transport was closed before", "not written"),
  WRONG_CREDENTIALS(
      Verdict.REFUSED,
      "opening: `AuthenticationFailureException` (403)",
      "the broker refused the user, the password or the certificate's name"),
  NO_VHOST(
      Verdict.REFUSED,
      "opening: 530 without the word limit",
      "the virtual host is missing, or not this user's"),
  LIMIT(Verdict.UNKNOWN, "opening: 530 with the word limit", "others may leave"),
  CUT_AT_LOGIN(
      Verdict.UNKNOWN,
      "opening: `PossibleAuthenticationFailureException`",
      "the connection ended during the login without a word; RabbitMQ says 403 if it refuses"),
  NO_MECHANISM(
      Verdict.REFUSED,
      "opening: no authentication mechanism in common",
      "the broker named those that it takes"),
  TLS_REFUSED(
      Verdict.REFUSED,
      "opening: a TLS handshake that failed over a certificate, a name, a version or an alert",
      "the next try would fail as well"),
  NO_TLS(Verdict.REFUSED, "opening: no TLS on that port", "what answered is no TLS"),
  ONLY_TLS(
      Verdict.REFUSED,
      "opening: AMQP without TLS to a port of TLS",
      "a second connection to it agreed on TLS"),
  UNREACHABLE(
      Verdict.UNKNOWN,
      "opening: all else, such as a refused or silent connection",
      "it may come; every address and what was seen there is named");

  private final @Nullable Verdict verdict;
  private final String seen;
  private final String evidence;

  VerdictRule(@Nullable Verdict verdict, String seen, String evidence) {
    this.verdict = verdict;
    this.seen = seen;
    this.evidence = evidence;
  }

  /** What it proves; UNKNOWN for rows that are no failure. */
  Verdict verdict() {
    return verdict == null ? Verdict.UNKNOWN : verdict;
  }

  /** Whether the message itself is at fault, so that others of its topic can be sent. */
  boolean isOfMessage() {
    return this == TOO_LARGE || this == UNWRITABLE || this == NOT_ALLOWED;
  }

  /** The text in the documentation. */
  String documented() {
    String outcome = verdict == null ? "CONFIRMED" : verdict.name();
    return "| " + seen + " | " + outcome + " | " + evidence + " |";
  }
}
