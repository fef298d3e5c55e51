// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.PercentEncoder;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitTlsContexts;
import io.bowline.transport.Credentials;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Fetches JSON documents from the management API, each only once. An instance serves one call or
 * one audit, on one thread.
 */
final class ManagementClient {
  private static final int OK = 200;
  private static final Pattern UNDERSCORE_IN_HOST =
      Pattern.compile("(?i)https?://(?:[^/]*@)?[a-z0-9.-]*_[\\w.-]*(?::\\d+)?(?:/.*)?");

  private final String apiBaseUrl;
  private final HttpClient http;
  private final HttpRequest.Builder requestTemplate;
  private final Map<String, ParsedJsonValue> exchangesByPath = new HashMap<>();

  /** All other documents. Guarded by itself, also during a download, so that one is enough. */
  private final Map<String, ParsedJsonValue> sharedDocumentsByPath;

  /** The API answered with a status other than 200. */
  static final class Refused extends IOException {
    private static final long serialVersionUID = 1;

    final int status;
    final String body;

    Refused(int status, String body) {
      this.status = status;
      this.body = body;
    }
  }

  /**
   * Uses the login and the certificates that the broker's connections would use now, unless the
   * address has a login of its own.
   *
   * @throws IllegalArgumentException if the address is invalid
   */
  ManagementClient(String address, RabbitSettings settings, RabbitTlsContexts tls) {
    sharedDocumentsByPath = new HashMap<>();
    apiBaseUrl = address.replaceFirst("/?$", "/api/");
    try {
      requestTemplate = HttpRequest.newBuilder(URI.create(apiBaseUrl));
    } catch (IllegalArgumentException _) {
      // The cause is left out, since it quotes the address and any secret in it.
      throw new IllegalArgumentException(
          UNDERSCORE_IN_HOST.matcher(address).matches()
              ? "Property management has an underscore in its host's name, which Java's HTTP client"
                  + " does not accept. Give the host a name or an alias without one, or use its"
                  + " IP address"
              : "Property management must be an address such as http://127.0.0.1:15672");
    }
    byte[] login = chooseLogin(URI.create(apiBaseUrl), settings).getBytes(UTF_8);
    requestTemplate
        .timeout(settings.connectTimeout())
        .header("authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    HttpClient.Builder client =
        HttpClient.newBuilder()
            .followRedirects(HttpClient.Redirect.NORMAL)
            .connectTimeout(settings.connectTimeout());
    if (settings.trustStore() != null || settings.keyStore() != null) {
      client.sslContext(tls.reloadContext());
    }
    http = client.build();
  }

  private static String chooseLogin(URI api, RabbitSettings settings) {
    if (api.getUserInfo() != null) {
      return api.getUserInfo();
    }
    Credentials ofBroker = settings.login();
    return ofBroker.user() + ":" + ofBroker.password();
  }

  private ManagementClient(ManagementClient original) {
    apiBaseUrl = original.apiBaseUrl;
    http = original.http;
    requestTemplate = original.requestTemplate.copy();
    sharedDocumentsByPath = original.sharedDocumentsByPath;
  }

  /** A copy for another thread of the same audit, which shares all documents but the exchanges. */
  ManagementClient forAnotherThread() {
    return new ManagementClient(this);
  }

  /** Fetches the document at the path with these segments, which are not yet encoded. */
  ParsedJsonValue fetch(String... segments) throws IOException, InterruptedException {
    return fetchPath(toPath(segments));
  }

  /** Fetches a list from the broker's definitions, which are current, without its statistics. */
  ParsedJsonValue fetchWithoutStatistics(String... segments)
      throws IOException, InterruptedException {
    return fetchPath(toPath(segments) + "?disable_stats=true");
  }

  private static String toPath(String... segments) {
    return Stream.of(segments).map(PercentEncoder::encode).collect(Collectors.joining("/"));
  }

  /** Makes the next fetch of each exchange and of its bindings ask the API again. */
  void forgetExchanges() {
    exchangesByPath.clear();
  }

  /** Makes the next fetch of each shared document below these paths ask the API again. */
  void forgetDocuments(String... firstSegments) {
    synchronized (sharedDocumentsByPath) {
      sharedDocumentsByPath
          .keySet()
          .removeIf(path -> Stream.of(firstSegments).anyMatch(path::startsWith));
    }
  }

  private ParsedJsonValue fetchPath(String path) throws IOException, InterruptedException {
    if (path.startsWith("exchanges")) {
      return fetchOnce(exchangesByPath, path);
    }
    synchronized (sharedDocumentsByPath) {
      return fetchOnce(sharedDocumentsByPath, path);
    }
  }

  private ParsedJsonValue fetchOnce(Map<String, ParsedJsonValue> documentsByPath, String path)
      throws IOException, InterruptedException {
    ParsedJsonValue document = documentsByPath.get(path);
    if (document == null) {
      document = download(path);
      documentsByPath.put(path, document);
    }
    return document;
  }

  private ParsedJsonValue download(String path) throws IOException, InterruptedException {
    HttpResponse<String> answer =
        send(requestTemplate.copy().uri(URI.create(apiBaseUrl + path)).build());
    if (answer.statusCode() != OK) {
      throw new Refused(answer.statusCode(), answer.body());
    }
    return ParsedJsonValue.parse(answer.body());
  }

  /**
   * Sends an HTTP request and waits for the whole response, at most twice the request's timeout.
   * That timeout alone covers only the response's headers.
   */
  private HttpResponse<String> send(HttpRequest request) throws IOException, InterruptedException {
    Future<HttpResponse<String>> answer =
        http.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    try {
      return answer.get(
          request.timeout().orElseThrow().multipliedBy(2).toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException _) {
      throw new HttpTimeoutException("The answer did not end");
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof IOException cause
          ? cause
          : new IOException(failed.getCause());
    } finally {
      answer.cancel(true);
    }
  }
}
