// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.audit.Fact;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitTls;
import io.bowline.rabbitmq.engine.topology.DeadLetterRoute;
import io.bowline.transport.Credentials;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the dead-letter route of a queue from the management API, which alone shows policies.
 * Messages wait for the answer, so this needs none of the audit's optional libraries. Thread-safe.
 */
public final class QueueRoutes {
  private static final int OK = 200;

  private final RabbitSettings settings;

  public QueueRoutes(RabbitSettings settings) {
    this.settings = settings;
  }

  /** The route by the arguments and the policy of a queue. Waits for the API; never throws. */
  public Fact<Optional<DeadLetterRoute>> of(String queue) {
    if (settings.management().isEmpty()) {
      return Fact.unknown(
          "AMQP does not show policies",
          "add the management API to the address: ?management=http://host:15672");
    }
    try {
      return Fact.of(read(client(), queue));
    } catch (Refused refused) {
      return Fact.unknown(
          String.valueOf(refused.getMessage()),
          "give this user the tags monitoring and policymaker");
    } catch (IOException | RuntimeException failure) {
      // Without the message, which may quote the address and a secret in it.
      return Fact.unknown(
          "asking the management API ended with " + failure.getClass().getSimpleName(),
          "see that property management leads to RabbitMQ's management API");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Fact.unknown("the wait for the management API was interrupted", "try again");
    }
  }

  private Optional<DeadLetterRoute> read(HttpClient client, String name)
      throws IOException, InterruptedException {
    String vhost = encoded(settings.vhost());
    Map<?, ?> queue = table(get(client, "queues/" + vhost + "/" + encoded(name)));
    Object policy = queue.get("effective_policy_definition");
    if (!(policy instanceof Map) && get(client, "policies/" + vhost) instanceof List<?> policies) {
      // That field is among the statistics, which come seconds later, or are turned off.
      policy = definition(policies, name, queue.get("type") + "_queues");
    }
    Map<String, Object> arguments = new HashMap<>();
    table(policy).forEach((setting, value) -> arguments.put("x-" + setting, value));
    table(queue.get("arguments")).forEach((setting, value) -> arguments.put("" + setting, value));
    return DeadLetterRoute.of(arguments);
  }

  /** Of the matching policies, the one with the highest priority applies. */
  private static @Nullable Object definition(List<?> policies, String queue, String kind) {
    return policies.stream()
        .map(QueueRoutes::table)
        .filter(policy -> List.of("all", "queues", kind).contains("" + policy.get("apply-to")))
        .filter(policy -> Pattern.compile("" + policy.get("pattern")).matcher(queue).find())
        .max(Comparator.comparingLong(QueueRoutes::priority))
        .map(policy -> policy.get("definition"))
        .orElse(null);
  }

  private static long priority(Map<?, ?> policy) {
    return policy.get("priority") instanceof String number ? Long.parseLong(number) : 0;
  }

  private static Map<?, ?> table(@Nullable Object value) {
    return value instanceof Map<?, ?> table ? table : Map.of();
  }

  private HttpClient client() {
    HttpClient.Builder client = HttpClient.newBuilder().connectTimeout(settings.connectTimeout());
    if (settings.trustStore() != null || settings.keyStore() != null) {
      client.sslContext(RabbitTls.forManagement(settings).current());
    }
    return client.build();
  }

  private Object get(HttpClient client, String path) throws IOException, InterruptedException {
    String address = settings.management().orElseThrow();
    Credentials user = settings.login();
    byte[] login = (user.user() + ":" + user.password()).getBytes(UTF_8);
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(address.replaceFirst("/?$", "/api/") + path))
            .timeout(settings.connectTimeout())
            .header("authorization", "Basic " + Base64.getEncoder().encodeToString(login))
            .build();
    HttpResponse<String> answer = client.send(request, HttpResponse.BodyHandlers.ofString());
    if (answer.statusCode() != OK) {
      throw new Refused("the management API answered " + answer.statusCode() + " for " + path);
    }
    return JsonReader.read(answer.body());
  }

  private static String encoded(String name) {
    return URLEncoder.encode(name, UTF_8).replace("+", "%20");
  }

  private static final class Refused extends IOException {
    private static final long serialVersionUID = 1;

    Refused(String message) {
      super(message);
    }
  }
}
