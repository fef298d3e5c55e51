// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.acceptance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.CookieManager;
import java.net.CookiePolicy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Uses the built {@code bowline.jar}: its commands, and its console as a browser would. */
final class Operator implements AutoCloseable {
  private final HttpClient browser =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .cookieHandler(new CookieManager(null, CookiePolicy.ACCEPT_ALL))
          .followRedirects(HttpClient.Redirect.NORMAL)
          .build();
  private final Process console;
  private final URI home;

  /** Starts a console with these arguments, and opens its link. */
  Operator(String... consoleArguments) throws IOException {
    console =
        command("console", List.of(consoleArguments))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String line =
        console
            .inputReader(UTF_8)
            .lines()
            .filter(one -> one.contains("token="))
            .findFirst()
            .orElse("");
    home = send(HttpRequest.newBuilder(URI.create(find("(http://\\S+)", line)))).uri();
  }

  private static ProcessBuilder command(String name, List<String> arguments) {
    Path java = Path.of(System.getProperty("java.home"), "bin", "java");
    Path jar = Path.of(System.getProperty("bowline.root"), "cli/target/bowline.jar");
    List<String> words =
        new ArrayList<>(
            List.of(java.toString(), "-XX:TieredStopAtLevel=1", "-jar", jar.toString(), name));
    words.addAll(arguments);
    words.add("--timeout=" + Patience.connect().toSeconds() + "s");
    return new ProcessBuilder(words);
  }

  /** Runs a command that must end with this status, and returns what it has printed. */
  static String run(int status, String name, List<String> arguments)
      throws IOException, InterruptedException {
    Process process = command(name, arguments).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(status, process.waitFor(), output);
    return output;
  }

  /** Returns the HTML of a page, once it has finished loading and contains this text. */
  String open(String target, String expected) {
    AtomicReference<String> page = new AtomicReference<>("");
    AtomicReference<URI> address = new AtomicReference<>(home.resolve(target));
    Patience.until(
        target + " shows " + expected,
        () -> {
          HttpResponse<String> answer = send(HttpRequest.newBuilder(address.get()));
          address.set(answer.uri());
          page.set(answer.body());
          return !answer.body().contains("aria-busy=\"true\"") && answer.body().contains(expected);
        },
        page::get);
    return String.valueOf(page.get());
  }

  /** Follows the first link of a page whose target matches this pattern. */
  String follow(String page, String target, String expected) {
    return open(findTarget("href", page, target), expected);
  }

  /** Submits the first form of a page whose target matches this pattern. */
  String submit(String page, String target, String expected) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(home.resolve(findTarget("action", page, target)))
            .header("Origin", "http://" + home.getAuthority())
            .POST(HttpRequest.BodyPublishers.noBody());
    return open(send(request).uri().toString(), expected);
  }

  private static String findTarget(String attribute, String page, String target) {
    String html = find(attribute + "=\"([^\"]*" + target + "[^\"]*)\"", page);
    return html.replace("&#61;", "=").replace("&amp;", "&");
  }

  private static String find(String pattern, String text) {
    Matcher found = Pattern.compile(pattern).matcher(text);
    assertTrue(found.find(), () -> "No " + pattern + " in: " + text);
    return found.group(1);
  }

  private HttpResponse<String> send(HttpRequest.Builder request) {
    try {
      HttpResponse<String> answer =
          browser.send(request.build(), HttpResponse.BodyHandlers.ofString());
      assertEquals(200, answer.statusCode(), answer::body);
      return answer;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(interrupted);
    }
  }

  @Override
  public void close() {
    console.destroyForcibly().onExit().join();
  }
}
