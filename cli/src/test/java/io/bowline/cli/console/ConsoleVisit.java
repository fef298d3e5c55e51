// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import java.net.URI;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs {@code bowline console} in this JVM, and uses its pages as a browser would. */
public final class ConsoleVisit implements AutoCloseable {
  public final URI link;
  public final String cookie;
  public final String origin;

  /** The header that sets the cookie. */
  public final String setCookie;

  private final String root;
  private final RunningConsole command;

  /** A response, with its status line and headers as the head. */
  public record Answer(int status, String head, String body) {
    public String header(String name) {
      return first("(?im)^" + name + ": (.*)$", head);
    }

    /** The page as it is read. */
    public String text() {
      return unescaped(body.replaceAll("<[^>]*>", " ")).replaceAll("\\s+", " ");
    }

    /** The first target of a link or a form that has this path. */
    public String target(String path) {
      return unescaped(first("(?:href|action)=\"/\\w+(" + path + "\\?[^\"]*)\"", body));
    }

    public Answer says(String... parts) {
      for (String part : parts) {
        assertTrue(text().contains(part), () -> "No '" + part + "' in: " + text());
      }
      return this;
    }
  }

  public ConsoleVisit(Map<String, String> environment, String... arguments) {
    command = new RunningConsole(environment, arguments);
    link = command.link;
    origin = "Origin: http://" + link.getAuthority();
    Answer admitted = sendVerbatim("GET /?" + link.getQuery(), "");
    setCookie = admitted.header("Set-Cookie");
    cookie = "Cookie: " + first("([^;]*)", setCookie);
    root = first("(.*)/", admitted.header("Location"));
  }

  private static String first(String regex, String text) {
    Matcher found = Pattern.compile(regex).matcher(text);
    assertTrue(found.find(), () -> "No " + regex + " in: " + text);
    return found.group(1);
  }

  private static String unescaped(String html) {
    return Pattern.compile("&#(\\d+);")
        .matcher(html)
        .replaceAll(
            code -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1)))))
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&quot;", "\"")
        .replace("&amp;", "&");
  }

  /** Sends a request whose path is below the root of the pages. */
  public Answer send(String request, String form, String... headers) {
    return sendVerbatim(request.replaceFirst(" ", " " + root), form, headers);
  }

  public Answer sendVerbatim(String request, String form, String... headers) {
    return RunningConsole.send(link.getPort(), request, form, headers);
  }

  /** The page, once it is loaded and has these texts. */
  public Answer open(String target, String... texts) {
    AtomicReference<Answer> last = new AtomicReference<>();
    Patience.until(
        target + " shows " + List.of(texts),
        () -> {
          Answer page = send("GET " + target, "", cookie);
          assertEquals(200, page.status(), page::text);
          last.set(page);
          return !page.body().contains("aria-busy=\"true\"")
              && Stream.of(texts).allMatch(page.text()::contains);
        },
        () -> Objects.requireNonNull(last.get()).text());
    return Objects.requireNonNull(last.get());
  }

  /** Submits a form, and returns the page that follows. */
  public Answer submit(String target, String form) {
    Answer answer = send("POST " + target, form, cookie, origin);
    assertEquals(303, answer.status(), answer::text);
    return open(answer.header("Location").substring(root.length()));
  }

  /** Starts a search, and returns its result. */
  public Answer search(String term, String... furtherParameters) {
    String query = "q=" + URLEncoder.encode(term, UTF_8) + String.join("", furtherParameters);
    Answer answer = send("GET /search/start?" + query, "", cookie);
    assertEquals(303, answer.status(), answer::text);
    return open(answer.header("Location").substring(root.length()));
  }

  public Answer confirm(Answer question) {
    return submit(question.target("/confirm"), "");
  }

  @Override
  public void close() {
    command.close();
  }
}
