// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.terminal.Terminal;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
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
  private final Thread command;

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
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Terminal terminal =
        Terminal.of(
            new PrintWriter(out),
            new PrintWriter(err),
            InputStream.nullInputStream(),
            false,
            environment);
    String[] words =
        Stream.concat(Stream.of("console", "--every=100ms"), Stream.of(arguments))
            .toArray(String[]::new);
    command = new Thread(() -> Main.run(terminal, words), "console");
    command.start();
    Patience.until(
        "the link is printed", () -> out.toString().endsWith("\n") || !command.isAlive());
    assertTrue(command.isAlive(), err::toString);
    link = URI.create(out.toString().strip());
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

  /** By a socket, since HTTP clients do not allow another Host header. */
  public Answer sendVerbatim(String request, String form, String... headers) {
    List<String> lines = new ArrayList<>(List.of(request + " HTTP/1.1", "Connection: close"));
    lines.addAll(List.of(headers));
    if (lines.stream().noneMatch(line -> line.startsWith("Host:"))) {
      lines.add("Host: " + link.getAuthority());
    }
    lines.addAll(List.of("Content-Length: " + form.length(), "", form));
    try (Socket socket = new Socket(link.getHost(), link.getPort())) {
      socket.getOutputStream().write(String.join("\r\n", lines).getBytes(UTF_8));
      String[] parts =
          new String(socket.getInputStream().readAllBytes(), UTF_8).split("\r\n\r\n", 2);
      return new Answer(Integer.parseInt(parts[0].substring(9, 12)), parts[0], parts[1]);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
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

  public Answer confirm(Answer question) {
    return submit(question.target("/confirm"), "");
  }

  @Override
  public void close() {
    command.interrupt();
    Patience.until("the console has ended", () -> !command.isAlive());
  }
}
