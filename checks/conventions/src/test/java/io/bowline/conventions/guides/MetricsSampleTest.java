// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The sample of {@code logging.md} that serves metrics. */
final class MetricsSampleTest {
  @Test
  void aScrapeShowsTheProducerAndTheStartOfTheProcess() throws IOException {
    InetAddress host = InetAddress.getLoopbackAddress();
    int port = 0;
    PrometheusMeterRegistry meterRegistry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    new UptimeMetrics().bindTo(meterRegistry); // the alert rules need it
    HttpServer server = HttpServer.create(new InetSocketAddress(host, port), 0);
    server.createContext(
        "/metrics",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4");
            exchange.sendResponseHeaders(200, 0);
            meterRegistry.scrape(exchange.getResponseBody());
          }
        });
    server.start();

    try (Bowline bowline =
        Bowline.at("memory://" + UUID.randomUUID()).metrics(meterRegistry).connect()) {
      bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
      bowline.producer("shop").open().send(Message.to("orders").text("1")).join();
      URI page = URI.create("http://localhost:" + server.getAddress().getPort() + "/metrics");
      try (InputStream answer = page.toURL().openStream()) {
        String scraped = new String(answer.readAllBytes(), UTF_8);

        assertTrue(scraped.contains("bowline_producer_inflight_messages"), scraped);
        assertTrue(scraped.contains("process_start_time_seconds"), scraped);
      }
    } finally {
      server.stop(0);
    }
  }
}
