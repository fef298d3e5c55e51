// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.MissingServerPolicy;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.servers.FreePorts;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A headless Chromium, driven by the WebDriver protocol. Elements are named by XPath. */
final class Browser {
  private static final String ELEMENT = "element-6066-11e4-a52e-4f735466cecf";
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final List<String> FLAGS =
      List.of(
          "--headless",
          "--disable-gpu",
          "--disable-quic",
          "--no-first-run",
          "--disable-background-networking",
          "--disable-component-update",
          "--disable-sync",
          "--window-size=1280,900");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final String session;

  /** Starts the browser, which ends when the folder is closed. */
  Browser(ServerWorkspace folder) {
    int port = FreePorts.take(1).getFirst();
    Map<String, String> environment = new HashMap<>(ServerWorkspace.MINIMAL_ENVIRONMENT);
    environment.put("HOME", folder.path().toString());
    environment.put("TMPDIR", folder.path().toString());
    ServerProcess driver =
        folder.newProcess("driver", List.of(onPath("chromedriver"), "--port=" + port), environment);
    driver.start();
    driver.awaitReady(() -> driver.hasLogged("started successfully"), Patience.limit());

    List<String> flags = new ArrayList<>(FLAGS);
    flags.add("--user-data-dir=" + folder.path().resolve("profile"));
    if (System.getProperty("user.name").equals("root")) {
      flags.add("--no-sandbox"); // as root, Chromium does not start otherwise
    }
    Map<String, Object> wanted =
        Map.of(
            "goog:chromeOptions", Map.of("binary", onPath("chromium"), "args", flags),
            "goog:loggingPrefs", Map.of("browser", "SEVERE"));
    String sessions = "http://127.0.0.1:" + port + "/session";
    JsonNode created = post(sessions, Map.of("capabilities", Map.of("alwaysMatch", wanted)));
    session = sessions + "/" + created.get("sessionId").asText();
  }

  private static String onPath(String program) {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .map(folder -> Path.of(folder, program).toAbsolutePath())
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(
            () -> MissingServerPolicy.failOrSkipException(program, "scripts/install/chromium"))
        .toString();
  }

  void open(String link) {
    post(session + "/url", Map.of("url", link));
  }

  /** Waits until the page has this element. */
  void await(String xpath) {
    Patience.until("the page has " + xpath, () -> count(xpath) > 0, this::text);
  }

  int count(String xpath) {
    return find(xpath).size();
  }

  /** Clicks an element, or its successor if the page has just refreshed itself. */
  void click(String xpath) {
    Patience.until("a click reaches " + xpath, () -> tryClick(element(xpath)), this::text);
  }

  private boolean tryClick(String element) {
    try {
      post(element + "/click", Map.of());
      return true;
    } catch (IllegalStateException failed) {
      if (!String.valueOf(failed.getMessage()).contains("stale element reference")) {
        throw failed;
      }
      return false;
    }
  }

  /** Waits until the page has replaced its content by itself. */
  void awaitRefresh() {
    run("document.querySelector('main h1').id = 'outdated'");
    await("//main//h1[not(@id)]");
  }

  /** Scrolls an element by some pixels, and returns how far it is scrolled then. */
  int scrollRight(String xpath, int pixels) {
    String script =
        """
        const element = document.evaluate(arguments[0], document).iterateNext();
        element.scrollLeft += arguments[1];
        return element.scrollLeft;
        """;
    return run(script, xpath, pixels).asInt();
  }

  /** The texts that only scrolling to the right would show completely. */
  List<String> textsBeyondTheRightEdge() {
    String script =
        """
        return [...document.querySelectorAll('body *')]
          .filter((one) => one.getBoundingClientRect().right > document.documentElement.clientWidth + 1)
          .filter((one) => one.childElementCount === 0)
          .map((one) => one.textContent);
        """;
    return run(script).valueStream().map(JsonNode::asText).distinct().toList();
  }

  private JsonNode run(String script, Object... arguments) {
    return post(session + "/execute/sync", Map.of("script", script, "args", List.of(arguments)));
  }

  /** Replaces the text of a field by typing. */
  void type(String xpath, String text) {
    String field = element(xpath);
    post(field + "/clear", Map.of());
    post(field + "/value", Map.of("text", text));
  }

  private String element(String xpath) {
    await(xpath);
    return session + "/element/" + find(xpath).path(0).path(ELEMENT).asText();
  }

  private JsonNode find(String xpath) {
    return post(session + "/elements", Map.of("using", "xpath", "value", xpath));
  }

  /** The visible text of the page. */
  String text() {
    return run("return document.body.innerText").asText();
  }

  /** Failed requests, errors of scripts and violations of the content security policy so far. */
  List<String> errors() {
    return post(session + "/se/log", Map.of("type", "browser")).findValuesAsText("message");
  }

  void preferDark() {
    Map<String, String> dark = Map.of("name", "prefers-color-scheme", "value", "dark");
    post(
        session + "/goog/cdp/execute",
        Map.of("cmd", "Emulation.setEmulatedMedia", "params", Map.of("features", List.of(dark))));
  }

  /** Lays pages out for a screen of this width, as a phone does; 0 ends that. */
  void useScreenWidth(int pixels) {
    Map<String, Object> screen =
        Map.of("width", pixels, "height", pixels * 2, "deviceScaleFactor", 0, "mobile", false);
    post(
        session + "/goog/cdp/execute",
        Map.of("cmd", "Emulation.setDeviceMetricsOverride", "params", screen));
  }

  /** The distance of an element's right edge from the left one of the page. */
  double rightEdge(String xpath) {
    JsonNode box = send(HttpRequest.newBuilder(URI.create(element(xpath) + "/rect")));
    return box.path("x").asDouble() + box.path("width").asDouble();
  }

  void screenshot(Path file) {
    write(file, send(HttpRequest.newBuilder(URI.create(session + "/screenshot"))).asText());
  }

  void screenshotOfWholePage(Path file) {
    Map<String, Object> capture =
        Map.of("cmd", "Page.captureScreenshot", "params", Map.of("captureBeyondViewport", true));
    write(file, post(session + "/goog/cdp/execute", capture).path("data").asText());
  }

  private static void write(Path file, String png) {
    try {
      Files.createDirectories(file.toAbsolutePath().getParent());
      Files.write(file, Base64.getDecoder().decode(png));
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot write " + file, e);
    }
  }

  private JsonNode post(String address, Map<String, ?> body) {
    return send(
        HttpRequest.newBuilder(URI.create(address))
            .POST(HttpRequest.BodyPublishers.ofString(JSON.valueToTree(body).toString())));
  }

  private JsonNode send(HttpRequest.Builder builder) {
    HttpRequest request = builder.timeout(Patience.limit()).build();
    try {
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      JsonNode value = JSON.readTree(response.body()).path("value");
      if (response.statusCode() != 200) {
        throw new IllegalStateException(request + " failed: " + value.path("message").asText());
      }
      return value;
    } catch (IOException e) {
      throw new UncheckedIOException("No answer to " + request, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for " + request, e);
    }
  }

  /** Adds these headers to all later requests. */
  void sendHeaders(Map<String, String> headers) {
    String devTools = session + "/goog/cdp/execute";
    post(devTools, Map.of("cmd", "Network.enable", "params", Map.of()));
    post(
        devTools,
        Map.of("cmd", "Network.setExtraHTTPHeaders", "params", Map.of("headers", headers)));
  }
}
