// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.engine.Causes;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidPidMappingException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/**
 * What an exception of the Kafka client proves: the table to read when something fails. The first
 * matching row decides. If none matches, the verdict is UNKNOWN, because the client's own retries
 * may have stored the message. The rows about sends are also listed in {@code
 * docs/reference/brokers.md}, which a test compares with this.
 */
public final class KafkaVerdicts {
  public static final String MAY_BE_STORED =
      "It may be stored and may still appear: send it again under the same id, and expect a"
          + " duplicate";

  /**
   * When the exception was thrown: before a message was sent, the same class proves more than
   * afterwards.
   */
  public enum Moment {
    /**
     * The exception came from {@code producer.send} on the caller's thread, before the message was
     * in a batch.
     */
    HANDING_OVER("before a batch"),
    /**
     * The exception came from the send's callback, and the client has retried no batch since the
     * message was handed over: the answer is about the only attempt.
     */
    FIRST_ANSWER("answer to the only try"),
    /**
     * The exception came from the send's callback, and an earlier attempt of the same batch may
     * have been stored.
     */
    LATER_ANSWER("answer to a later try"),
    /** The exception came from an admin request. */
    ASKED("question"),
    /**
     * The exception came from a subscription's poll or commit. Each such row of the table ends the
     * subscription.
     */
    POLLED("poll");

    private final String words;

    Moment(String words) {
      this.words = words;
    }

    String words() {
      return words;
    }
  }

  /**
   * One row of the table of verdicts.
   *
   * @param words part of the message, if the class alone is not specific enough; then it must be
   *     exactly this class
   * @param why the evidence
   * @param advice what to do
   * @param ofMessage whether it is a refusal for a fault of the message itself
   */
  record Row(
      Moment moment,
      Class<? extends Throwable> seen,
      @Nullable String words,
      Verdict verdict,
      String why,
      String advice,
      boolean ofMessage) {

    Row(
        Moment moment,
        Class<? extends Throwable> seen,
        @Nullable String words,
        Verdict verdict,
        String why,
        String advice) {
      this(moment, seen, words, verdict, why, advice, false);
    }

    boolean fits(Moment when, Throwable what) {
      if (moment != when || !seen.isInstance(what)) {
        return false;
      }
      return words == null
          || (what.getClass() == seen && String.valueOf(what.getMessage()).contains(words));
    }

    /** This row, only for an exception whose message contains these words. */
    Row saying(String text) {
      return new Row(moment, seen, text, verdict, why, advice, ofMessage);
    }

    /** This row, as a fault of the message itself. */
    Row ownFault() {
      return new Row(moment, seen, words, verdict, why, advice, true);
    }
  }

  static final List<Row> TABLE =
      Stream.of(
              SendVerdicts.BEFORE,
              SendVerdicts.ANSWERED,
              RequestVerdicts.ASKED,
              RequestVerdicts.POLLED)
          .flatMap(List::stream)
          .toList();

  /**
   * After these exceptions a producer never stores anything again, or not in order: it is closed,
   * and its sends in flight are UNKNOWN.
   */
  static final List<Class<? extends Throwable>> ENDS_PRODUCER =
      List.of(
          ProducerFencedException.class,
          InvalidProducerEpochException.class,
          InvalidPidMappingException.class,
          OutOfOrderSequenceException.class,
          ClusterAuthorizationException.class,
          AuthenticationException.class,
          UnsupportedVersionException.class);

  private KafkaVerdicts() {}

  /** The exception to throw: the operation, the failure, what to do, and the verdict. */
  public static TransportException exception(Moment moment, String tried, Throwable seen) {
    Row row = find(moment, seen);
    String advice = MissingPermission.advice(moment, seen, row.advice);
    String text = tried + " failed: " + words(seen) + ". " + advice + ".";
    return row.ofMessage
        ? TransportException.ofMessage(text, seen)
        : new TransportException(row.verdict, text, seen);
  }

  /** Whether a subscription can never work again after this exception. */
  public static boolean endsSubscription(Throwable seen) {
    return TABLE.stream().anyMatch(row -> row.fits(Moment.POLLED, seen));
  }

  /** Whether the producer has to be closed. */
  public static boolean endsProducer(Throwable seen) {
    return ENDS_PRODUCER.stream().anyMatch(kind -> kind.isInstance(seen));
  }

  /**
   * Whether another producer would fail likewise: the login is refused, or a permission is missing.
   */
  public static boolean isLasting(Throwable seen) {
    return endsProducer(seen) && find(Moment.FIRST_ANSWER, seen).verdict == Verdict.REFUSED;
  }

  /**
   * Whether the login was valid, but was that of another user than the connection had before. The
   * broker closes the connection, and a new one works, so this is no refusal.
   */
  public static boolean isChangeOfUser(Throwable seen) {
    return seen instanceof AuthenticationException
        && String.valueOf(seen.getMessage()).contains("Cannot change principals");
  }

  private static Row find(Moment moment, Throwable seen) {
    return TABLE.stream()
        .filter(row -> row.fits(moment, seen) && !isChangeOfUser(seen))
        .findFirst()
        .orElseGet(
            () ->
                new Row(
                    moment,
                    seen.getClass(),
                    null,
                    Verdict.UNKNOWN,
                    "nothing is proven",
                    adviceWhenUnsure(moment)));
  }

  private static String adviceWhenUnsure(Moment moment) {
    return switch (moment) {
      case HANDING_OVER, FIRST_ANSWER, LATER_ANSWER -> MAY_BE_STORED;
      case ASKED -> "Check that the brokers run and can be reached, and try again";
      case POLLED -> "Subscribe again";
    };
  }

  private static String words(Throwable seen) {
    Throwable root = seen instanceof AuthenticationException ? Causes.root(seen) : seen;
    // The client's own message is only "SSL handshake failed".
    return root == seen ? named(seen) : named(seen) + " (" + named(root) + ")";
  }

  private static String named(Throwable seen) {
    return seen.getClass().getSimpleName()
        + (seen.getMessage() == null ? "" : ": " + seen.getMessage().replaceFirst("\\.$", ""));
  }
}
