// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.terminal.CliSecretMasker;
import io.bowline.cli.terminal.TextFileReader;
import io.bowline.cli.terminal.WrongUsage;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Where the console listens, and whom it admits. */
final class ConsoleListenOptions {
  private static final int MAX_PORT = 65_535;
  private static final String DEFAULT_USER_HEADER = "X-Forwarded-User";

  @Option(names = "--port", paramLabel = "N", description = "The port; a free one by default.")
  private int port;

  @Option(
      names = "--listen",
      paramLabel = "ADDRESS",
      description =
          "The address to listen on, " + Console.LOOPBACK + " by default. Any other needs a proxy.")
  private String host = Console.LOOPBACK;

  @Option(
      names = "--public-url",
      paramLabel = "URL",
      description = "The address under which an authenticating proxy serves the console.")
  private @Nullable URI publicUrl;

  @Option(
      names = "--proxy-secret-file",
      paramLabel = "FILE",
      description =
          "A file with the secret that the proxy sends as " + ProxyGuard.SECRET_HEADER + ".")
  private @Nullable Path proxySecretFile;

  @Option(
      names = "--user-header",
      paramLabel = "NAME",
      description =
          "The header in which the proxy names the user, " + DEFAULT_USER_HEADER + " by default.")
  private @Nullable String userHeader;

  int port() {
    WrongUsage.requireWithin("--port", port, 0, MAX_PORT);
    return port;
  }

  /**
   * Checks the options, and returns what starts the console.
   *
   * @param operator the name given by {@code --by}
   */
  Function<ConsoleSettings, Console> consoleStarter(
      @Nullable String operator, CliSecretMasker secrets) {
    if (publicUrl == null
        && proxySecretFile == null
        && userHeader == null
        && host.equals(Console.LOOPBACK)) {
      return Console::start;
    }
    if (publicUrl == null || proxySecretFile == null || port == 0) {
      throw new WrongUsage(
          "Beyond 127.0.0.1 or behind a proxy, the console needs --proxy-secret-file, --public-url"
              + " and --port, so that only the proxy can use it");
    }
    if (operator != null) {
      throw new WrongUsage(
          "Behind a proxy, changes are logged under the name of each user: remove --by");
    }
    String header = Objects.requireNonNullElse(userHeader, DEFAULT_USER_HEADER);
    if (!header.matches("[\\w-]+")
        || header.matches("(?i)(proxy-)?authorization|cookie|" + ProxyGuard.SECRET_HEADER)) {
      throw new WrongUsage(
          "--user-header must name a header without secrets, such as " + DEFAULT_USER_HEADER);
    }
    ConsoleAccessGuard guard =
        new ProxyGuard(
            requireValidPublicUrl(publicUrl), readProxySecret(proxySecretFile, secrets), header);
    return settings -> Console.start(settings, host, _ -> guard);
  }

  private static URI requireValidPublicUrl(URI url) {
    if (url.getHost() == null
        || !url.toString().matches("(?i)https?://[^/@?#]+(/[\\w~-][\\w.~-]*)*/?")) {
      throw new WrongUsage(
          "--public-url must be like https://ops.example.com/bowline/, without user or query, and"
              + " with only letters, digits and -._~ in its path");
    }
    return url;
  }

  private static String readProxySecret(Path file, CliSecretMasker secrets) {
    String secret;
    try {
      secret = TextFileReader.read(file).strip();
    } catch (IOException unreadable) {
      throw new WrongUsage(
          "The proxy's secret cannot be read from file " + file + ": " + unreadable);
    }
    if (!secret.matches("\\p{Graph}{32,}")) {
      throw new WrongUsage(
          "File %s must hold a secret of at least 32 ASCII characters without blanks. Create one with: openssl rand -hex 32"
              .formatted(file));
    }
    secrets.add(secret);
    return secret;
  }
}
