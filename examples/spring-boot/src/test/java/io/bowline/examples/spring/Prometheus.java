// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.util.stream.Collectors.toCollection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** A real Prometheus with the shipped rules, all of whose times are six times shorter. */
final class Prometheus implements AutoCloseable {
  private static final int SPEED_UP = 6;
  private static final Map<String, Integer> SECONDS = Map.of("m", 60, "h", 3_600, "d", 86_400);
  private static final Pattern DURATION = Pattern.compile("\\b(\\d+)([mhd])\\b");
  private static final Pattern AGE_THRESHOLD = Pattern.compile("(_seconds.*\\) > )([1-9]\\d+)\\b");
  private static final Pattern ALERT_NAME = Pattern.compile("\"alertname\":\"(\\w+)\"");

  private static final String CONFIGURATION =
      """
      global: { scrape_interval: 3s, scrape_timeout: 3s, evaluation_interval: 2s }
      rule_files: [rules.yml]
      scrape_configs:
        - job_name: shop
          metrics_path: /actuator/prometheus
          file_sd_configs: [{ files: [targets.yml], refresh_interval: 1s }]
      """;

  private final int port = FreePorts.take(1).getFirst();
  private final List<String> targets = new ArrayList<>();
  private final Path folder;
  private final Process process;

  /** Starts the server, which keeps its configuration and its log in the first folder. */
  Prometheus(Path folder, Path data) throws IOException {
    this.folder = folder;
    String rules = Manual.page("operation/alerts/bowline-rules.yml");
    Files.writeString(folder.resolve("rules.yml"), shortenTimes(rules));
    Files.writeString(folder.resolve("prometheus.yml"), CONFIGURATION);
    writeTargets();
    process =
        new ProcessBuilder(
                "prometheus",
                "--config.file=" + folder.resolve("prometheus.yml"),
                "--storage.tsdb.path=" + data,
                "--web.listen-address=127.0.0.1:" + port)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("prometheus.log").toFile())
            .start();
  }

  private static String shortenTimes(String rules) {
    String shorter =
        DURATION
            .matcher(rules)
            .replaceAll(time ->
                Long.parseLong(time.group(1)) * SECONDS.getOrDefault(time.group(2), 0) / SPEED_UP
                    + "s");
    return AGE_THRESHOLD
        .matcher(shorter)
        .replaceAll(age -> age.group(1) + Long.parseLong(age.group(2)) / SPEED_UP);
  }

  /** Adds a replica to the targets, and waits for its first metrics. */
  void scrape(Replica replica) throws IOException {
    String target = "127.0.0.1:" + replica.managementPort();
    targets.add("'" + target + "'");
    writeTargets();
    Patience.until("Prometheus is ready", () -> !process.isAlive() || isReady());
    assertTrue(process.isAlive(), "Prometheus has ended: see its log in " + folder);
    await("up{instance='" + target + "'} == 1");
  }

  private void writeTargets() throws IOException {
    Path next = Files.writeString(folder.resolve("targets.next"), "- targets: " + targets);
    Files.move(next, folder.resolve("targets.yml"), ATOMIC_MOVE);
  }

  private boolean isReady() {
    try {
      return get("/-/ready").statusCode() == 200;
    } catch (UncheckedIOException _) {
      return false;
    }
  }

  /** Waits until an expression has a result. */
  void await(String expression) {
    Patience.until(expression, () -> hasResult(query(expression)));
  }

  /** Fails if an expression has a result. */
  void assertNone(String expression) {
    String answer = query(expression);
    assertFalse(hasResult(answer), () -> expression + ": " + answer);
  }

  private static boolean hasResult(String answer) {
    return answer.contains("\"metric\"");
  }

  /** The names of the alerts in the result of an expression. */
  Set<String> alerts(String expression) {
    return ALERT_NAME
        .matcher(query(expression))
        .results()
        .map(name -> name.group(1))
        .collect(toCollection(TreeSet::new));
  }

  private String query(String expression) {
    HttpResponse<String> answer =
        get("/api/v1/query?query=" + URLEncoder.encode(expression, UTF_8));
    assertEquals(200, answer.statusCode(), answer::body);
    return answer.body();
  }

  private HttpResponse<String> get(String path) {
    return new Request(port, path).send();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
