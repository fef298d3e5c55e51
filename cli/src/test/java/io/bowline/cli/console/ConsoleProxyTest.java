// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell;
import io.bowline.cli.console.ConsoleVisit.Answer;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the console accepts from a proxy, which the test plays. */
final class ConsoleProxyTest {
  private static final String SECRET = UUID.randomUUID().toString();
  private static final String PROOF = "Bowline-Proxy-Secret: " + SECRET;
  private static final String ANNA = "X-Forwarded-User: anna";
  private static final String ORIGIN = "Origin: https://ops.example";
  private static final String URL = "--public-url=https://OPS.example:443/bowline";
  private static final String REPLAY = "POST /bowline/dead-letters/replay?topic=dead&group=service";

  private final String broker = InMemoryBroker.named("proxy-" + UUID.randomUUID()).address();
  private final int port = FreePorts.take(1).getFirst();
  private final Path folder;

  ConsoleProxyTest(@TempDir Path folder) {
    this.folder = folder;
  }

  private String secretFile(String secret) throws IOException {
    return "--proxy-secret-file="
        + Files.writeString(Files.createTempFile(folder, "", ""), secret + "\n");
  }

  private RunningConsole start() throws IOException {
    return new RunningConsole(
        Map.of(), broker, "--allow-changes", "--port=" + port, URL, secretFile(SECRET));
  }

  private Answer send(String request, String... headers) {
    return RunningConsole.send(port, request, "", headers);
  }

  @Test
  void requestsNeedTheSecretOneUserAndThePublicOrigin() throws IOException {
    try (RunningConsole console = start()) {
      assertEquals("https://ops.example/bowline/", console.link.toString());
      String other = "Sec-Fetch-Site: cross-site";
      String page = "Sec-Fetch-Dest: document";
      Stream.of(
              send("GET /bowline/", ANNA),
              send("GET /bowline/", ANNA, PROOF + "0"),
              send("GET /bowline/", PROOF),
              send("GET /bowline/", PROOF, ANNA, "X-Forwarded-User: ben"),
              send("GET /bowline/", PROOF, ANNA, other, "Sec-Fetch-Dest: image"),
              send(REPLAY, PROOF, ANNA),
              send(REPLAY, PROOF, ANNA, "Origin: http://ops.example"),
              send(REPLAY, PROOF, ANNA, ORIGIN, other, page))
          .forEach(refused -> assertEquals(403, refused.status(), refused::toString));

      assertEquals(200, send("GET /bowline/", PROOF, ANNA, other, page).status(), "after a login");
      assertEquals("/bowline/", send("GET /bowline", PROOF, ANNA).header("Location"));
      send("GET /gaps", PROOF, ANNA).says("pass the path on unchanged");
      assertEquals("ok\n", send("GET /health").body());

      String confirm =
          "POST "
              + send(REPLAY, PROOF, ANNA, ORIGIN)
                  .header("Location")
                  .replace("/change?", "/confirm?");
      assertEquals(
          403, send(confirm, PROOF, "X-Forwarded-User: ben", ORIGIN).says("another user").status());
    }
  }

  @Test
  void anIncompleteOrUnsafeSetUpDoesNotStart() throws IOException {
    String secret = secretFile(SECRET);
    refused("needs --proxy-secret-file", "--listen=127.0.0.2");
    refused("needs --proxy-secret-file", "--listen=127.0.0.2", URL);
    refused("needs --proxy-secret-file", "--user-header=Remote-User");
    refused("--public-url", secret);
    refused("at least 32", URL, secretFile("short"));
    refused("cannot be read", URL, "--proxy-secret-file=" + folder.resolve("none"));
    refused("remove --by", URL, secret, "--allow-changes", "--by=me");
    refused("without secrets", URL, secret, "--user-header=Authorization");
    for (String url :
        List.of(
            "ops.example",
            "https://ops.example/?a=b",
            "https://ops.example//b",
            "https://me@ops.example")) {
      refused("--public-url must", "--public-url=" + url, secret);
    }
  }

  private void refused(String why, String... options) {
    Shell.Result result =
        Shell.run(
            Stream.concat(Stream.of("console", broker, "--port=" + port), Stream.of(options))
                .toArray(String[]::new));
    assertTrue(
        result.status() == ExitStatus.WRONG_USAGE && result.err().contains(why), result::toString);
  }
}
