// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import com.sun.net.httpserver.HttpServer;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.testkit.servers.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;

/**
 * A dependency of billing, which can be down, can fail, and can leave requests without an answer.
 */
final class TaxService implements AutoCloseable {
  private final int port = FreePorts.take(1).getFirst();
  private volatile boolean answers = true;
  private volatile int status = 200;
  private HttpServer server = listen();

  /** Lets each call of a replica's listener ask the service first, without a timeout. */
  static final class Client {
    private Client() {}

    @Bean
    static ConsumerCustomizer taxLookup(@Value("${tax.address}") URI address) {
      return (consumer, _) ->
          consumer.intercept(call -> {
            lookUpTax(address);
            call.proceed();
          });
    }

    private static void lookUpTax(URI address) throws IOException {
      try (InputStream answer = address.toURL().openStream()) {
        answer.readAllBytes();
      }
    }
  }

  TaxService() throws IOException {}

  /** The arguments that make a replica depend on this service. */
  List<String> replicaArguments() {
    return List.of(
        "--spring.main.sources=" + Client.class.getName(),
        "--tax.address=http://127.0.0.1:" + port + "/");
  }

  private HttpServer listen() throws IOException {
    HttpServer started =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    started.createContext(
        "/",
        exchange -> {
          if (answers) {
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
          }
        });
    started.start();
    return started;
  }

  void stop() {
    server.stop(0);
  }

  void start() throws IOException {
    server = listen();
  }

  void answerWith(int httpStatus) {
    status = httpStatus;
  }

  /** A request that arrives while this is false is never answered. */
  void setAnswering(boolean answering) {
    answers = answering;
  }

  @Override
  public void close() {
    stop();
  }
}
