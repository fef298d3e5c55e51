// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import apache.rocketmq.v2.Code;
import io.bowline.engine.CauseChain;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.java.exception.BadRequestException;
import org.apache.rocketmq.client.java.exception.ForbiddenException;
import org.apache.rocketmq.client.java.exception.InternalErrorException;
import org.apache.rocketmq.client.java.exception.LiteSubscriptionQuotaExceededException;
import org.apache.rocketmq.client.java.exception.LiteTopicQuotaExceededException;
import org.apache.rocketmq.client.java.exception.NotFoundException;
import org.apache.rocketmq.client.java.exception.PayloadEmptyException;
import org.apache.rocketmq.client.java.exception.PayloadTooLargeException;
import org.apache.rocketmq.client.java.exception.PaymentRequiredException;
import org.apache.rocketmq.client.java.exception.RequestHeaderFieldsTooLargeException;
import org.apache.rocketmq.client.java.exception.TooManyRequestsException;
import org.apache.rocketmq.client.java.exception.UnauthorizedException;
import org.apache.rocketmq.shaded.io.grpc.Status;
import org.apache.rocketmq.shaded.io.grpc.StatusRuntimeException;

/**
 * What each failure of the client proves.
 *
 * <p>Everything that is not listed is UNKNOWN. The most important of these are failures of messages
 * that the broker counts as stored: {@code MASTER_PERSISTENCE_TIMEOUT} (FLUSH_DISK_TIMEOUT) and
 * {@code SLAVE_PERSISTENCE_TIMEOUT} (FLUSH_SLAVE_TIMEOUT), both a ProxyTimeoutException, and {@code
 * HA_NOT_AVAILABLE} (SLAVE_NOT_AVAILABLE), an InternalErrorException.
 */
public final class RocketErrorClassifier {
  /**
   * Matches a proxy's refusal of a message that does not fit its topic's type. It comes before
   * anything is stored.
   */
  private static final Pattern EXPECTED_TOPIC_TYPE_PATTERN =
      Pattern.compile("the expected type is (NORMAL|FIFO),");

  private static final Set<Code> MESSAGE_FAULTS =
      Set.of(
          Code.PAYLOAD_TOO_LARGE,
          Code.MESSAGE_BODY_TOO_LARGE,
          Code.MESSAGE_BODY_EMPTY,
          Code.MESSAGE_PROPERTIES_TOO_LARGE,
          Code.ILLEGAL_MESSAGE_PROPERTY_KEY,
          Code.ILLEGAL_MESSAGE_KEY,
          Code.ILLEGAL_MESSAGE_TAG);

  private RocketErrorClassifier() {}

  /**
   * Returns what a failure of the client proves.
   *
   * @param topicHasExisted whether the topic is known to have existed: then "not found" means that
   *     its brokers are unavailable, since a restarted broker needs seconds to report its topics
   *     again
   */
  public static Verdict verdictOf(Throwable failure, boolean topicHasExisted) {
    Throwable cause = unwrap(failure);
    if (cause instanceof TransportException ours) {
      return ours.verdict();
    }
    if (isMessageFault(cause) || isDeniedByGrpcStatus(cause)) {
      return Verdict.REFUSED;
    }
    // Client and proxy disagree for a while after the type of a topic was changed.
    if (cause instanceof TooManyRequestsException || matchExpectedTopicType(cause).find()) {
      return Verdict.NOT_STORED;
    }
    if (cause instanceof NotFoundException || isTopicTypeUnspecified(cause)) {
      return topicHasExisted ? Verdict.NOT_STORED : Verdict.REFUSED;
    }
    if (cause instanceof ForbiddenException && messageContains(cause, "no writable queue")) {
      return Verdict.NOT_STORED;
    }
    if (cause instanceof ClientException) {
      return isRefusal(cause) ? Verdict.REFUSED : Verdict.UNKNOWN;
    }
    return wasNeverSent(cause) ? Verdict.NOT_STORED : Verdict.UNKNOWN;
  }

  /**
   * Whether a message was refused for a fault of its own. The proxy has no code for a message that
   * passes its own limits and exceeds the broker's.
   */
  public static boolean isMessageFault(Throwable failure) {
    Throwable cause = unwrap(failure);
    if (cause instanceof InternalErrorException) {
      return messageContains(cause, "the message is illegal, maybe msg body or properties length");
    }
    return cause instanceof ClientException
        && MESSAGE_FAULTS.stream().anyMatch(code -> hasCode(cause, code));
  }

  /**
   * Whether the proxy refused a message because the topic's type is UNSPECIFIED. Bowline's topics
   * have a type, so for them this means that the topic's brokers are unavailable.
   */
  private static boolean isTopicTypeUnspecified(Throwable cause) {
    return cause instanceof BadRequestException
        && messageContains(cause, "expected type is UNSPECIFIED");
  }

  private static boolean messageContains(Throwable cause, String words) {
    return String.valueOf(cause.getMessage()).contains(words);
  }

  /** Whether a proxy answered, with any result. */
  public static boolean isAnswerFromProxy(Throwable failure) {
    Throwable cause = unwrap(failure);
    return (cause instanceof ClientException && cause.getClass() != ClientException.class)
        || isDeniedByGrpcStatus(cause)
        || isThrottled(cause);
  }

  /**
   * Whether requests are throttled. gRPC also has RESOURCE_EXHAUSTED for one message that is too
   * large, and for requests in flight on a connection that a server ends, so that status does not
   * prove that nothing was stored.
   */
  public static boolean isThrottled(Throwable failure) {
    Throwable cause = unwrap(failure);
    return cause instanceof TooManyRequestsException
        || (hasStatus(cause, Status.Code.RESOURCE_EXHAUSTED)
            && !messageContains(cause, "exceeds maximum size"));
  }

  /**
   * Whether access was denied by a status of gRPC, before the proxy read the request. ACL 1.0
   * answers PERMISSION_DENIED without a reason, both to wrong credentials and to missing rights.
   */
  static boolean isDeniedByGrpcStatus(Throwable failure) {
    return hasStatus(failure, Status.Code.PERMISSION_DENIED)
        || hasStatus(failure, Status.Code.UNAUTHENTICATED);
  }

  private static boolean hasStatus(Throwable failure, Status.Code code) {
    return unwrap(failure) instanceof StatusRuntimeException status
        && status.getStatus().getCode() == code;
  }

  /** Whether the proxy did not find a topic. */
  public static boolean isNotFound(Throwable failure) {
    return unwrap(failure) instanceof NotFoundException;
  }

  /** Whether the proxy did not find the group; it has no code for that. */
  public static boolean isGroupMissing(Throwable failure) {
    String text = String.valueOf(unwrap(failure).getMessage());
    return (text.contains("subscription group") && text.contains("does not exist"))
        || text.contains("group not found")
        || isClientUnknownToProxy(failure);
  }

  /**
   * Whether the proxy does not know the client. It has a code for that only for heartbeats; other
   * requests fail on the missing entry, with a text that depends on its JVM.
   */
  public static boolean isClientUnknownToProxy(Throwable failure) {
    Throwable cause = unwrap(failure);
    return hasCode(cause, Code.UNRECOGNIZED_CLIENT_TYPE)
        || messageContains(cause, "\"settings\" is null")
        || (cause instanceof InternalErrorException
            && messageContains(cause, "NullPointerException"));
  }

  /** Whether a request of a member may succeed after a reconnect, or with renewed credentials. */
  public static boolean isConnectionFailure(Throwable failure) {
    return isUnavailable(failure)
        || isDeadlineExceeded(failure)
        || isClientUnknownToProxy(failure)
        || isLoginRefused(failure);
  }

  /** Whether the credentials might be wrong, rather than known to lack a permission. */
  public static boolean isLoginRefused(Throwable failure) {
    Throwable cause = unwrap(failure);
    return (cause instanceof UnauthorizedException || isDeniedByGrpcStatus(cause))
        && !messageContains(cause, "permission");
  }

  /**
   * Whether no later receive can succeed. A request that waited so long in the proxy that too
   * little of its time is left is refused as invalid, although the proxy is only slow.
   */
  public static boolean isFatalForReceiving(Throwable cause) {
    return (cause instanceof BadRequestException
            && !hasCode(cause, Code.ILLEGAL_POLLING_TIME)
            && !isClientUnknownToProxy(cause))
        || cause instanceof UnauthorizedException
        || isDeniedByGrpcStatus(cause)
        || (cause instanceof ForbiddenException && !messageContains(cause, "no readable queue"));
  }

  /** Whether the proxy does not allow the lease that a request asked for. */
  public static boolean isInvisibleTimeRefused(Throwable cause) {
    return hasCode(cause, Code.ILLEGAL_INVISIBLE_TIME);
  }

  /**
   * Whether a failure has the given response code, which RocketMQ's client reveals only in the
   * exception's text.
   */
  private static boolean hasCode(Throwable cause, Code code) {
    return messageContains(cause, "response-code=" + code.getNumber());
  }

  /** Whether a request timed out. */
  static boolean isDeadlineExceeded(Throwable failure) {
    return hasStatus(failure, Status.Code.DEADLINE_EXCEEDED);
  }

  /** Whether there was no connection, or it broke. */
  public static boolean isUnavailable(Throwable failure) {
    return hasStatus(failure, Status.Code.UNAVAILABLE);
  }

  /**
   * Whether the request was never sent because there was no connection. gRPC reports the reason of
   * a failed connection attempt only for requests that never had a connection; a request in flight
   * gets the reason for which its connection broke, which is a different one.
   */
  private static boolean wasNeverSent(Throwable cause) {
    return isUnavailable(cause)
        && (CauseChain.containsAnyOf(
                cause,
                ConnectException.class,
                NoRouteToHostException.class,
                UnknownHostException.class)
            || isCertificateRejected(cause));
  }

  /** The 4xx codes: the proxy or broker has read the request and refuses it. */
  private static boolean isRefusal(Throwable cause) {
    return cause instanceof BadRequestException
        || cause instanceof UnauthorizedException
        || cause instanceof ForbiddenException
        || cause instanceof PaymentRequiredException
        || cause instanceof PayloadTooLargeException
        || cause instanceof PayloadEmptyException
        || cause instanceof RequestHeaderFieldsTooLargeException
        || cause instanceof LiteTopicQuotaExceededException
        || cause instanceof LiteSubscriptionQuotaExceededException;
  }

  /** The original failure, without the exceptions of futures and of the client around it. */
  public static Throwable unwrap(Throwable failure) {
    Throwable at = failure;
    for (Throwable cause = at.getCause(); cause != null && isWrapper(at); cause = at.getCause()) {
      at = cause;
    }
    return at;
  }

  /**
   * Whether this side rejected the certificate: then nothing was sent to that server. A TLS alert
   * of the other side proves nothing, because it may arrive after the first request.
   */
  public static boolean isCertificateRejected(Throwable failure) {
    return CauseChain.containsAnyOf(
        failure,
        CertificateException.class,
        CertPathBuilderException.class,
        CertPathValidatorException.class);
  }

  private static boolean isWrapper(Throwable failure) {
    return failure instanceof CompletionException
        || failure instanceof ExecutionException
        || failure.getClass() == ClientException.class;
  }

  /**
   * Adds the reason to a status of gRPC that would not help a person.
   *
   * @param configured the proxy in the address, which may announce another one
   */
  static Status withExplanation(Status status, ProxyAddress proxy, ProxyAddress configured) {
    Throwable cause = status.getCause();
    if (cause != null && isCertificateRejected(cause)) {
      return status.withDescription(
          "the proxy at " + proxy + " " + CertificateCheck.describeHandshakeFailure(cause));
    }
    if (!proxy.equals(configured) && status.getCode() == Status.Code.UNAVAILABLE) {
      return status.withDescription(
          ("%s at %s, the address that the proxy announces. If a proxy runs there, make it announce"
                  + " an address that this service can reach: set useEndpointPortFromRequest=true"
                  + " behind a mapped port, and the broker's brokerIP1 in local mode")
              .formatted(
                  Objects.requireNonNullElse(status.getDescription(), "no answer"),
                  proxy.hostsAndPorts()));
    }
    return status.getCode() == Status.Code.PERMISSION_DENIED && status.getDescription() == null
        ? status.withDescription(
            "the keys are wrong, or their user lacks a right; check the server's access control")
        : status;
  }

  /**
   * Describes a failure by its class and its first line only, because the client's texts end with
   * links and stack traces.
   */
  public static String describe(Throwable failure) {
    Throwable cause = unwrap(failure);
    String text = cause.getMessage() == null ? "" : ": " + cause.getMessage();
    int end = text.indexOf('\n');
    return cause.getClass().getSimpleName() + (end < 0 ? text : text.substring(0, end));
  }

  /** Finds the type of the topic, if a send was refused only because it did not fit that type. */
  public static Matcher matchExpectedTopicType(Throwable failure) {
    return EXPECTED_TOPIC_TYPE_PATTERN.matcher(String.valueOf(unwrap(failure).getMessage()));
  }
}
