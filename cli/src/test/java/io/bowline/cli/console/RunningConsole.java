// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell;
import io.bowline.cli.console.ConsoleVisit.Answer;
import io.bowline.cli.terminal.Terminal;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs {@code bowline console} in this JVM. */
final class RunningConsole implements AutoCloseable {
  final URI link;
  private final Thread command;

  RunningConsole(Map<String, String> environment, String... arguments) {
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
    command = new Thread(() -> Shell.runOn(terminal, words), "console");
    command.start();
    Patience.until(
        "the link is printed", () -> out.toString().endsWith("\n") || !command.isAlive());
    assertTrue(command.isAlive(), err::toString);
    link = URI.create(out.toString().strip());
  }

  /** By a socket, since HTTP clients do not allow another Host header. */
  static Answer send(int port, String request, String form, String... headers) {
    List<String> lines = new ArrayList<>(List.of(request + " HTTP/1.1", "Connection: close"));
    lines.addAll(List.of(headers));
    if (lines.stream().noneMatch(line -> line.startsWith("Host:"))) {
      lines.add("Host: 127.0.0.1:" + port);
    }
    lines.addAll(List.of("Content-Length: " + form.length(), "", form));
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.getOutputStream().write(String.join("\r\n", lines).getBytes(UTF_8));
      String[] parts =
          new String(socket.getInputStream().readAllBytes(), UTF_8).split("\r\n\r\n", 2);
      return new Answer(Integer.parseInt(parts[0].substring(9, 12)), parts[0], parts[1]);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Override
  public void close() {
    command.interrupt();
    Patience.until("the console has ended", () -> !command.isAlive());
  }
}
