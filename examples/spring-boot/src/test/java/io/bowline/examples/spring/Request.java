// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.testkit.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;

/** An HTTP request to a port of this machine. Like curl, it sends no cookie and no CSRF token. */
final class Request {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final HttpRequest.Builder request;

  Request(int port, String path) {
    request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .timeout(Patience.limit());
  }

  Request method(String method) {
    request.method(method, HttpRequest.BodyPublishers.noBody());
    return this;
  }

  Request post(String json) {
    request.header("Content-Type", "application/json");
    request.POST(HttpRequest.BodyPublishers.ofString(json));
    return this;
  }

  Request login(String user, String password) {
    byte[] login = (user + ":" + password).getBytes(UTF_8);
    request.header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    return this;
  }

  HttpResponse<String> send() {
    try {
      return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(interrupted);
    }
  }
}
