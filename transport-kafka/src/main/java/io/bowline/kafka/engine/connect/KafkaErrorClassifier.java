// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.engine.CauseChain;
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
 * Classifies the exceptions of the Kafka client by a table of rules. The first matching rule
 * decides. If none matches, the verdict is UNKNOWN, because the client's own retries may have
 * stored the message.
 */
public final class KafkaErrorClassifier {
  public static final String MAY_BE_STORED_ADVICE =
      "It may be stored and may still appear: send it again under the same id, and expect a"
          + " duplicate";

  /**
   * The step at which an exception was thrown. The same exception may prove that nothing was stored
   * before a message was sent, but not afterwards.
   */
  public enum FailurePhase {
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
     * The exception came from a subscription's poll or commit. If a rule matches it, the
     * subscription ends.
     */
    POLLED("poll");

    private final String documentedName;

    FailurePhase(String documentedName) {
      this.documentedName = documentedName;
    }

    String documentedName() {
      return documentedName;
    }
  }

  /**
   * A rule that maps one kind of exception to a verdict.
   *
   * @param messagePart part of the message, if the class alone is not specific enough; then it must
   *     be exactly this class
   * @param evidence why the verdict holds
   * @param advice what to do
   * @param isMessageFault whether it is a refusal for a fault of the message itself
   */
  record ErrorRule(
      FailurePhase phase,
      Class<? extends Throwable> exceptionType,
      @Nullable String messagePart,
      Verdict verdict,
      String evidence,
      String advice,
      boolean isMessageFault) {

    ErrorRule(
        FailurePhase phase,
        Class<? extends Throwable> exceptionType,
        @Nullable String messagePart,
        Verdict verdict,
        String evidence,
        String advice) {
      this(phase, exceptionType, messagePart, verdict, evidence, advice, false);
    }

    boolean matches(FailurePhase failedAt, Throwable failure) {
      if (phase != failedAt || !exceptionType.isInstance(failure)) {
        return false;
      }
      return messagePart == null
          || (failure.getClass() == exceptionType
              && String.valueOf(failure.getMessage()).contains(messagePart));
    }

    /**
     * Returns a copy of this rule that matches only an exception whose message contains the given
     * text.
     */
    ErrorRule withMessagePart(String text) {
      return new ErrorRule(phase, exceptionType, text, verdict, evidence, advice, isMessageFault);
    }

    /** Returns a copy of this rule that blames the message itself for the refusal. */
    ErrorRule asMessageFault() {
      return new ErrorRule(phase, exceptionType, messagePart, verdict, evidence, advice, true);
    }
  }

  static final List<ErrorRule> RULES =
      Stream.of(
              KafkaSendErrorRules.SEND_CALL_RULES,
              KafkaSendErrorRules.CALLBACK_RULES,
              KafkaRequestErrorRules.ADMIN_RULES,
              KafkaRequestErrorRules.POLL_RULES)
          .flatMap(List::stream)
          .toList();

  /**
   * After these exceptions a producer never stores anything again, or not in order: it is closed,
   * and its sends in flight are UNKNOWN.
   */
  static final List<Class<? extends Throwable>> FATAL_PRODUCER_ERRORS =
      List.of(
          ProducerFencedException.class,
          InvalidProducerEpochException.class,
          InvalidPidMappingException.class,
          OutOfOrderSequenceException.class,
          ClusterAuthorizationException.class,
          AuthenticationException.class,
          UnsupportedVersionException.class);

  private KafkaErrorClassifier() {}

  /**
   * Converts a failure of Kafka's client to Bowline's exception, with the operation, the failure,
   * advice and the verdict.
   */
  public static TransportException toTransportException(
      FailurePhase phase, String operation, Throwable failure) {
    ErrorRule row = findRule(phase, failure);
    String advice = MissingPermissionAdvice.forFailure(phase, failure, row.advice);
    String text = operation + " failed: " + describeFailure(failure) + ". " + advice + ".";
    return row.isMessageFault
        ? TransportException.ofMessage(text, failure)
        : new TransportException(row.verdict, text, failure);
  }

  /** Whether a subscription can never work again after this exception. */
  public static boolean isFatalForSubscription(Throwable failure) {
    return RULES.stream().anyMatch(row -> row.matches(FailurePhase.POLLED, failure));
  }

  /** Whether the producer has to be closed. */
  public static boolean isFatalForProducer(Throwable failure) {
    return FATAL_PRODUCER_ERRORS.stream().anyMatch(kind -> kind.isInstance(failure));
  }

  /**
   * Whether another producer would fail likewise: the login is refused, or a permission is missing.
   */
  public static boolean isPermanentRefusal(Throwable failure) {
    return isFatalForProducer(failure)
        && findRule(FailurePhase.FIRST_ANSWER, failure).verdict == Verdict.REFUSED;
  }

  /**
   * Whether the login was valid, but was that of another user than the connection had before. The
   * broker closes the connection, and a new one works, so this is no refusal.
   */
  public static boolean isChangeOfUser(Throwable failure) {
    return failure instanceof AuthenticationException
        && String.valueOf(failure.getMessage()).contains("Cannot change principals");
  }

  private static ErrorRule findRule(FailurePhase phase, Throwable failure) {
    return RULES.stream()
        .filter(row -> row.matches(phase, failure) && !isChangeOfUser(failure))
        .findFirst()
        .orElseGet(() ->
            new ErrorRule(
                phase,
                failure.getClass(),
                null,
                Verdict.UNKNOWN,
                "nothing is proven",
                adviceWhenUnsure(phase)));
  }

  private static String adviceWhenUnsure(FailurePhase phase) {
    return switch (phase) {
      case HANDING_OVER, FIRST_ANSWER, LATER_ANSWER -> MAY_BE_STORED_ADVICE;
      case ASKED -> "Check that the brokers run and can be reached, and try again";
      case POLLED -> "Subscribe again";
    };
  }

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  private static String describeFailure(Throwable failure) {
    Throwable root =
        failure instanceof AuthenticationException ? CauseChain.root(failure) : failure;
    // The root cause is added, since the client's own message is only "SSL handshake failed".
    return root == failure
        ? formatException(failure)
        : formatException(failure) + " (" + formatException(root) + ")";
  }

  private static String formatException(Throwable failure) {
    return failure.getClass().getSimpleName()
        + (failure.getMessage() == null
            ? ""
            : ": " + failure.getMessage().replaceFirst("\\.$", ""));
  }
}
