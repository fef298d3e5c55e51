// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import io.bowline.consumer.Postponed;
import io.bowline.engine.CauseChain;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes what deserializers throw. They use the same few classes for an outage and for a bad
 * body, so the causes decide; those of other libraries are known by name, since they are optional.
 */
final class SerdeFailureClassifier {
  private static final String APICURIO_EXCEPTION_PACKAGE =
      "io.apicurio.registry.rest.client.exception.";

  /**
   * The names of the exception classes that show an outage of the schema registry. Apicurio 2 drops
   * the cause of a failed request, and has subclasses for the registry's refusals.
   */
  private static final Set<String> OUTAGE_EXCEPTIONS =
      Set.of(
          APICURIO_EXCEPTION_PACKAGE + "RestClientException",
          APICURIO_EXCEPTION_PACKAGE + "RateLimitedClientException",
          "io.apicurio.rest.client.auth.exception.AuthException",
          "io.apicurio.rest.client.auth.exception.ForbiddenException",
          "io.apicurio.rest.client.auth.exception.NotAuthorizedException",
          "java.net.http.HttpTimeoutException",
          "java.net.http.HttpConnectTimeoutException",
          "io.vertx.core.http.HttpClosedException");

  /** The names that Apicurio's registry gives to its errors for an unknown schema id. */
  private static final Set<String> UNKNOWN_SCHEMA_ERRORS =
      Set.of("ArtifactNotFoundException", "ContentNotFoundException", "VersionNotFoundException");

  /**
   * The error messages of Apicurio's deserializer for a body without a schema id, with and without
   * its use of headers.
   */
  private static final Set<String> MISSING_SCHEMA_ID_MESSAGES =
      Set.of("artifactId cannot be null", "artifact reference cannot be null");

  /**
   * Matches the error code at the end of an exception message of Confluent's client: an HTTP
   * status, perhaps with two more digits.
   */
  private static final Pattern CONFLUENT_ERROR_CODE =
      Pattern.compile("; error code: (\\d{3})(\\d{2})?$");

  /** The packages of the JDK's two HTTP clients. */
  private static final List<String> HTTP_CLIENT_PACKAGES =
      List.of("sun.net.www.", "jdk.internal.net.http.");

  /** How {@code HttpURLConnection} reports a status; for 404 it throws FileNotFoundException. */
  private static final Pattern JDK_HTTP_STATUS_PATTERN =
      Pattern.compile("HTTP response code: (\\d{3})");

  /** The superclass of all error responses in the client of Apicurio 3. */
  private static final String KIOTA_EXCEPTION = "com.microsoft.kiota.ApiException";

  private static final String SCHEMA_NOT_FOUND_SUFFIX = "; error code: 40403";
  private static final Set<Integer> RETRYABLE_HTTP_STATUSES = Set.of(401, 403, 408, 429);

  private SerdeFailureClassifier() {}

  /** Whether the exception shows that the schema registry is not available, for any message. */
  static boolean isRegistryOutage(Throwable thrown) {
    return CauseChain.containsAnyOf(
            thrown,
            Postponed.class,
            SocketException.class,
            UnknownHostException.class,
            UnresolvedAddressException.class,
            ClosedChannelException.class,
            InterruptedIOException.class,
            SSLException.class,
            TimeoutException.class,
            RetriableException.class,
            AuthenticationException.class,
            AuthorizationException.class)
        || CauseChain.of(thrown).stream()
            .anyMatch(cause ->
                OUTAGE_EXCEPTIONS.contains(cause.getClass().getName())
                    || isHttpFailureWithoutStatus(cause)
                    || isUnreadableErrorResponse(cause)
                    || httpStatusOf(cause) >= 500
                    || RETRYABLE_HTTP_STATUSES.contains(httpStatusOf(cause)));
  }

  /**
   * Whether an HTTP request broke without a status. Parsers throw {@code IOException} too, so only
   * one that an HTTP client threw counts.
   */
  private static boolean isHttpFailureWithoutStatus(Throwable cause) {
    return isThrownByHttpClient(cause)
        && !(cause instanceof FileNotFoundException)
        && httpStatusOf(cause) == 0;
  }

  /**
   * Whether the client of Apicurio 3 failed to parse an error response, and so lost its status. The
   * registry's own errors are JSON, so this one is from a proxy or a login in front of it.
   */
  private static boolean isUnreadableErrorResponse(Throwable cause) {
    return !isKiotaException(cause)
        && Stream.of(cause.getStackTrace())
            .anyMatch(frame ->
                frame.getClassName().startsWith("io.kiota.http.")
                    && frame.getMethodName().equals("throwIfFailedResponse"));
  }

  private static boolean isThrownByHttpClient(Throwable cause) {
    return cause instanceof IOException
        && HTTP_CLIENT_PACKAGES.stream().anyMatch(throwingClassOf(cause)::startsWith);
  }

  /** The HTTP status of a registry's answer; 0 if the exception has none. */
  private static int httpStatusOf(Throwable cause) {
    Matcher code =
        isThrownByHttpClient(cause)
            ? JDK_HTTP_STATUS_PATTERN.matcher(Objects.toString(cause.getMessage(), ""))
            : CONFLUENT_ERROR_CODE.matcher(registryResponseOf(cause));
    return code.find() ? Integer.parseInt(code.group(1)) : kiotaStatusOf(cause);
  }

  private static int kiotaStatusOf(Throwable cause) {
    return readKiotaProperty(cause, "getResponseStatusCode") instanceof Integer status ? status : 0;
  }

  /**
   * The name of an error of Apicurio's registry; empty for other exceptions. The client of version
   * 2 has a class for each name, and that of version 3 has one class with the name as a property.
   */
  private static String apicurioErrorNameOf(Throwable cause) {
    if (cause.getClass().getName().startsWith(APICURIO_EXCEPTION_PACKAGE)) {
      return cause.getClass().getSimpleName();
    }
    return readKiotaProperty(cause, "getName") instanceof String name ? name : "";
  }

  private static @Nullable Object readKiotaProperty(Throwable cause, String getter) {
    try {
      return isKiotaException(cause) ? cause.getClass().getMethod(getter).invoke(cause) : null;
    } catch (ReflectiveOperationException _) {
      return null;
    }
  }

  private static boolean isKiotaException(Throwable cause) {
    return Stream.<Class<?>>iterate(cause.getClass(), Objects::nonNull, Class::getSuperclass)
        .anyMatch(type -> type.getName().equals(KIOTA_EXCEPTION));
  }

  /**
   * The exception's message if its class repeats the registry's response; otherwise empty, since it
   * may quote the body.
   */
  private static String registryResponseOf(Throwable cause) {
    boolean ofRegistry =
        cause instanceof InvalidConfigurationException
            || cause.getClass().getSimpleName().equals("RestClientException");
    return ofRegistry ? Objects.toString(cause.getMessage(), "") : "";
  }

  /** Why the body can never be read; empty unless the exception proves that. */
  static Optional<String> findBodyDefect(Throwable thrown) {
    return CauseChain.of(thrown).stream()
        .flatMap(cause -> describeBodyDefect(cause).stream())
        .findFirst();
  }

  private static Optional<String> describeBodyDefect(Throwable cause) {
    String name = cause.getClass().getName();
    String text = Objects.toString(cause.getMessage(), "");
    if (UNKNOWN_SCHEMA_ERRORS.contains(apicurioErrorNameOf(cause))
        || registryResponseOf(cause).endsWith(SCHEMA_NOT_FOUND_SUFFIX)) {
      return Optional.of("the registry does not know its schema id");
    }
    if (text.startsWith("Unknown magic byte") || MISSING_SCHEMA_ID_MESSAGES.contains(text)) {
      return Optional.of("it has no magic byte and schema id");
    }
    boolean malformed =
        cause instanceof BufferUnderflowException
            || cause instanceof IndexOutOfBoundsException
            || name.startsWith("com.google.protobuf.InvalidProtocolBufferException")
            || name.equals("io.cloudevents.rw.CloudEventRWException")
            || isThrownByParser(cause);
    return malformed ? Optional.of("it is truncated, or not of this type") : Optional.empty();
  }

  /**
   * Whether a parser of the body threw the exception. The place matters, since an {@code
   * EOFException} could also come from a broken connection.
   */
  private static boolean isThrownByParser(Throwable cause) {
    String place = throwingClassOf(cause);
    return place.startsWith("org.apache.avro.io.")
        || place.equals("org.apache.avro.SystemLimitException")
        || place.startsWith("org.apache.kafka.common.serialization.");
  }

  /** The name of the class that threw the exception; empty if that is not known. */
  private static String throwingClassOf(Throwable cause) {
    StackTraceElement[] stack = cause.getStackTrace();
    return stack.length == 0 ? "" : stack[0].getClassName();
  }
}
