// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.cli.LoggedChanges;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.MissingServerPolicy;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The console behind a real nginx, which is configured as in the manual. */
@Tag("long")
final class ConsoleProxyIT {
  private static final String PROGRAM = "/usr/sbin/nginx";
  private static final String NGINX =
      """
      daemon off;
      master_process off;
      pid nginx.pid;
      events {}
      http {
        access_log off;
        client_body_temp_path body;
        proxy_temp_path proxy;
        fastcgi_temp_path fastcgi;
        uwsgi_temp_path uwsgi;
        scgi_temp_path scgi;
        server {
          listen 127.0.0.1:%d;
          %s
        }
      }
      """;

  private final InMemoryBroker broker = InMemoryBroker.named("nginx-" + UUID.randomUUID());
  private final String secret = UUID.randomUUID().toString();
  private final int consolePort = FreePorts.take(1).getFirst();
  private final int nginxPort = FreePorts.take(1).getFirst();

  @Test
  void aChangeIsLoggedUnderTheNameThatNginxHasAuthenticated() throws IOException {
    sendDeadLetter();
    try (ServerWorkspace folder = ServerWorkspace.create("nginx");
        LoggedChanges log = new LoggedChanges();
        RunningConsole console =
            new RunningConsole(
                Map.of(),
                broker.address(),
                "--allow-changes",
                "--port=" + consolePort,
                "--public-url=http://127.0.0.1:" + nginxPort + "/bowline/",
                "--proxy-secret-file=" + folder.write("secret", secret))) {
      startNginx(folder, log.who + ":{PLAIN}password\n");
      assertEquals(401, RunningConsole.send(nginxPort, "GET /bowline/", "").status());
      assertEquals(
          403,
          RunningConsole.send(consolePort, "GET /bowline/", "", "X-Forwarded-User: anna").status());

      Browser browser = new Browser(folder);
      String login = Base64.getEncoder().encodeToString((log.who + ":password").getBytes(UTF_8));
      browser.sendHeaders(Map.of("Authorization", "Basic " + login, "X-Forwarded-User", "anna"));
      browser.open(console.link + "dead-letters");
      browser.click("//tr//button[.='Replay']");
      browser.click("//button[.='Confirm']");
      browser.await("//*[@role='status'][.='1 message replayed.']");

      assertEquals(1, broker.stored("beans").size());
      assertEquals(2, log.all().size(), "the start and the end of the replay");
      assertEquals(List.of(), browser.errors());
    }
  }

  private void sendDeadLetter() {
    try (Bowline bowline = Bowline.connect(broker.address());
        ReliableProducer producer = bowline.producer("shop").open()) {
      bowline.admin().ensure(TopicSpec.of("beans").groups("service").deadLetters("dead"));
      producer
          .send(
              Message.to("dead")
                  .header(DeadLetterHeaders.TOPIC, "beans")
                  .header(DeadLetterHeaders.GROUP, "service")
                  .header(DeadLetterHeaders.REASON, "an outage"))
          .join();
    }
  }

  private void startNginx(ServerWorkspace folder, String users) throws IOException {
    if (!Files.isExecutable(Path.of(PROGRAM))) {
      throw MissingServerPolicy.failOrSkipException("nginx", "scripts/install/nginx");
    }
    String location =
        Files.readString(Path.of("../docs/operation/console.md"))
            .replaceFirst("(?s).*```nginx(.*?)```.*", "$1")
            .replace(":8080", ":" + consolePort)
            .replace("SECRET", secret)
            .replace("/etc/nginx/operators", folder.write("operators", users).toString());
    Path settings = folder.write("nginx.conf", NGINX.formatted(nginxPort, location));
    ServerProcess nginx =
        folder.newProcess(
            "nginx",
            List.of(
                PROGRAM, "-e", "stderr", "-p", folder.path().toString(), "-c", settings.toString()),
            ServerWorkspace.MINIMAL_ENVIRONMENT);
    nginx.start();
    // nginx writes this file after it has opened its port.
    nginx.awaitReady(() -> Files.exists(folder.path().resolve("nginx.pid")), Patience.limit());
  }
}
