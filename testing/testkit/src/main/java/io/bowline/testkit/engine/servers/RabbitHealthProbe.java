// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Checks whether a RabbitMQ node serves AMQP clients, by the management plugin's check of the
 * listener: an open port does not mean that the node has booted. Thread-safe.
 */
public final class RabbitHealthProbe {

  /**
   * The timeout of a health request, needed because a booting or paused node accepts connections
   * without answering.
   */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

  private static final Pattern RUNNING_NODE = Pattern.compile("\"running\":true");

  private static final String GUEST_AUTHORIZATION =
      "Basic "
          + Base64.getEncoder().encodeToString("guest:guest".getBytes(StandardCharsets.US_ASCII));

  /** Uses HTTP/1.1, because RabbitMQ's server supports Java's upgrade to HTTP/2 only partly. */
  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(REQUEST_TIMEOUT)
          .build();

  private final HttpRequest listenerCheckRequest;
  private final HttpRequest nodesRequest;

  /**
   * Prepares the request; {@link #isServing} sends it.
   *
   * @param management such as {@code http://127.0.0.1:15672}
   * @param amqpPort the AMQP port as the node itself knows it
   */
  public RabbitHealthProbe(URI management, int amqpPort) {
    listenerCheckRequest =
        newGetRequest(management.resolve("/api/health/checks/port-listener/" + amqpPort));
    nodesRequest = newGetRequest(management.resolve("/api/nodes?columns=running"));
  }

  private static HttpRequest newGetRequest(URI uri) {
    return HttpRequest.newBuilder(uri)
        .header("Authorization", GUEST_AUTHORIZATION)
        .timeout(REQUEST_TIMEOUT)
        .build();
  }

  /** Whether the node serves clients; false without an answer. */
  public boolean isServing() {
    return trySend(listenerCheckRequest).filter(answer -> answer.statusCode() == 200).isPresent();
  }

  /** The number of running nodes of its cluster, as this one reports it; 0 without an answer. */
  public long countRunningNodes() {
    return trySend(nodesRequest).stream()
        .flatMap(answer -> RUNNING_NODE.matcher(answer.body()).results())
        .count();
  }

  private Optional<HttpResponse<String>> trySend(HttpRequest request) {
    try {
      return Optional.of(client.send(request, BodyHandlers.ofString()));
    } catch (IOException _) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for " + request.uri(), e);
    }
  }
}
