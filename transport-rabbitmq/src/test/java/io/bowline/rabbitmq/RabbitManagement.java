// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.util.Base64;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What an operator does to a broker by its management API, as guest. */
public final class RabbitManagement {
  private static final Pattern NAME = Pattern.compile("\"name\":\"([^\"]+ -> [^\"]+)\"");

  private static final Pattern ANY_NAME = Pattern.compile("\"name\":\"([^\"]*)\"");

  private final String base;

  public RabbitManagement(String base) {
    this.base = base;
  }

  /** Closes the connections that bear this name; how many there were. */
  int closeConnections(String providedName) {
    String all = call("GET", "/api/connections?columns=name,client_properties", "");
    List<String> named =
        NAME.matcher(all)
            .results()
            .filter(found -> around(all, found.start()).contains('"' + providedName + '"'))
            .map(found -> found.group(1))
            .toList();
    named.forEach(name -> call("DELETE", "/api/connections/" + encoded(name), ""));
    return named.size();
  }

  /**
   * One connection's part of the list: each is an object, and the name stands at its end or start.
   */
  private static String around(String all, int at) {
    int start = all.lastIndexOf("{\"client_properties\"", at);
    int end = all.indexOf("{\"client_properties\"", at);
    return all.substring(Math.max(0, start), end < 0 ? all.length() : end);
  }

  /** Deletes exchanges and queues by their names. */
  void delete(Predicate<String> named) {
    for (String kind : List.of("exchanges", "queues")) {
      String all = call("GET", "/api/" + kind + "/%2F?columns=name", "");
      ANY_NAME
          .matcher(all)
          .results()
          .map(found -> found.group(1))
          .filter(named)
          .forEach(name -> call("DELETE", "/api/" + kind + "/%2F/" + encoded(name), ""));
    }
  }

  /** The queues and bindings whose names contain this text, with their settings. */
  List<String> topology(String named) {
    return Stream.of(
            "queues/%2F?columns=name,durable,auto_delete,arguments",
            "exchanges/%2F?columns=name,type",
            "bindings/%2F?columns=source,destination,routing_key")
        .flatMap(path -> Stream.of(call("GET", "/api/" + path, "").split("\\},\\{")))
        .filter(entry -> entry.contains(named))
        .map(entry -> entry.replaceAll("[\\[\\]{}]", ""))
        .sorted()
        .toList();
  }

  /** A user who may configure and read everything, but write only to what matches. */
  public void addUser(String name, String password, String writable) {
    addUser(name, password, new Rights(".*", writable, ".*"));
  }

  /** What a user may do to which exchanges and queues: patterns, as RabbitMQ has them. */
  public record Rights(String configure, String write, String read) {}

  /** A user with these rights alone. */
  public void addUser(String name, String password, Rights rights) {
    call("PUT", "/api/users/" + name, "{\"password\":\"" + password + "\",\"tags\":\"\"}");
    call(
        "PUT",
        "/api/permissions/%2F/" + name,
        "{\"configure\":\"%s\",\"write\":\"%s\",\"read\":\"%s\"}"
            .formatted(rights.configure(), rights.write(), rights.read()));
  }

  /** A policy for queues of names that match, as JSON; it holds once the queue shows it. */
  public void policy(String name, String pattern, String definition) {
    policy(name, pattern, "queues", definition);
  }

  /** Sets a policy for queues or exchanges. */
  public void policy(String name, String pattern, String what, String definition) {
    putPolicy("policies", name, pattern, what, 0, definition);
  }

  /** Sets a policy for queues that takes precedence over the others. */
  void preferredPolicy(String name, String pattern, String definition) {
    putPolicy("policies", name, pattern, "queues", 1, definition);
  }

  /** Sets an operator's policy for queues, which limits what other policies allow. */
  public void operatorPolicy(String name, String pattern, String definition) {
    putPolicy("operator-policies", name, pattern, "queues", 0, definition);
  }

  /** Deletes a user's policy. */
  public void deletePolicy(String name) {
    call("DELETE", "/api/policies/%2F/" + name, "");
  }

  /** Gives the matching quorum queues a member on a node, as rabbitmq-queues grow does. */
  public void growQueues(String node, String pattern) {
    call(
        "POST",
        "/api/queues/quorum/replicas/on/" + encoded(node) + "/grow",
        "{\"vhost_pattern\":\"/\",\"queue_pattern\":\"%s\",\"strategy\":\"all\"}"
            .formatted(pattern));
  }

  /** The queues with their statistics, as JSON. */
  public String queues() {
    return call("GET", "/api/queues/%2F", "");
  }

  /** Deletes an operator's policy. */
  void deleteOperatorPolicy(String name) {
    call("DELETE", "/api/operator-policies/%2F/" + name, "");
  }

  private void putPolicy(
      String kind, String name, String pattern, String what, int priority, String definition) {
    call(
        "PUT",
        "/api/" + kind + "/%2F/" + name,
        "{\"pattern\":\"%s\",\"apply-to\":\"%s\",\"priority\":%d,\"definition\":%s}"
            .formatted(pattern, what, priority, definition));
  }

  /** Whether the API shows a policy with a delivery limit on this queue, which takes seconds. */
  boolean showsDeliveryLimit(String queue) {
    return call("GET", "/api/queues/%2F/" + encoded(queue), "").contains("\"delivery-limit\"");
  }

  /** Adds a user who may do everything by AMQP and read this API, or changes the password. */
  void addMonitoringUser(String name, String password) {
    addUser(name, password, ".*");
    call(
        "PUT", "/api/users/" + name, "{\"password\":\"" + password + "\",\"tags\":\"monitoring\"}");
  }

  void limitChannels(String user, int most) {
    call("PUT", "/api/user-limits/" + user + "/max-channels", "{\"value\":" + most + "}");
  }

  /**
   * Uses a connection for one request. The broker closes one that is idle for five seconds, and a
   * change that is sent at that moment would fail.
   */
  private String call(String method, String path, String body) {
    String guest = Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8));
    try {
      HttpURLConnection http = (HttpURLConnection) URI.create(base + path).toURL().openConnection();
      http.setRequestMethod(method);
      http.setRequestProperty("Connection", "close");
      http.setRequestProperty("Authorization", "Basic " + guest);
      http.setRequestProperty("Accept", "*/*");
      http.setRequestProperty("Content-Type", "application/json");
      if (!body.isEmpty()) {
        http.setDoOutput(true);
        try (OutputStream request = http.getOutputStream()) {
          request.write(body.getBytes(UTF_8));
        }
      }
      if (http.getResponseCode() >= 300) {
        throw new IllegalStateException(
            method + " " + path + " answered " + http.getResponseCode());
      }
      try (InputStream response = http.getInputStream()) {
        return new String(response.readAllBytes(), UTF_8);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String encoded(String name) {
    return URLEncoder.encode(name, UTF_8).replace("+", "%20");
  }
}
