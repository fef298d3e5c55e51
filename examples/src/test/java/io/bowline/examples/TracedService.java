// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import io.micrometer.observation.ObservationHandler.FirstMatchingCompositeObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.handler.PropagatingReceiverTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingSenderTracingObservationHandler;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelPropagator;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A service under the OpenTelemetry Java agent. Each request sends its trace id twice: directly and
 * through the outbox. Arguments: the broker, the database, and whether to use Micrometer's bridge.
 */
final class TracedService {
  static final int REQUESTS = 400;

  /** The service counts as idle for as long as it takes to borrow so many connections. */
  private static final int IDLE_POLLS = 15;

  private final String topic = "traced-" + UUID.randomUUID();
  private final Tracer tracer = GlobalOpenTelemetry.getTracer("shop");
  private final Set<String> handled = ConcurrentHashMap.newKeySet();
  private final AtomicInteger borrowed = new AtomicInteger();
  private final HikariDataSource database =
      new HikariDataSource() {
        @Override
        public Connection getConnection() throws SQLException {
          borrowed.incrementAndGet();
          return super.getConnection();
        }
      };

  public static void main(String[] args) {
    try {
      new TracedService().run(args[0], args[1], Boolean.parseBoolean(args[2]));
      System.exit(0);
    } catch (Exception | AssertionError failure) {
      failure.printStackTrace();
      System.exit(1);
    }
  }

  private void run(String address, String url, boolean bridged) throws Exception {
    database.setJdbcUrl(url);
    database.setMaximumPoolSize(20);
    JdbcSchema.of(database).create();
    ObservationRegistry registry = bridged ? bridge() : ObservationRegistry.NOOP;
    JdbcOutbox outbox = JdbcOutbox.in(database, topic).observations(registry);
    try (Bowline bowline =
        Bowline.at(address).connectTimeout(Patience.connect()).observations(registry).connect()) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(2).groups("billing"));
      try (JdbcInbox inbox = JdbcInbox.in(database, "billing").open();
          ReliableConsumer consumer =
              bowline
                  .consumer(topic, "billing")
                  .concurrency(4)
                  .retryStore(JdbcRetryStore.in(database), Duration.ofSeconds(1))
                  .start(inbox.handler(this::handle));
          ReliableProducer producer = bowline.producer("shop").open();
          OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("relay")).start()) {
        System.out.println("STARTED");
        serve(() -> request(outbox, producer));
        Patience.until(
            "all are handled",
            () -> handled.size() == 2 * REQUESTS,
            () -> handled.size() + " " + consumer.health() + " " + relay.health());
        System.out.println("IDLE");
        int before = borrowed.get();
        Patience.until("the stores have polled", () -> borrowed.get() > before + IDLE_POLLS);
        System.out.println("STOPPING");
      }
    }
  }

  private ObservationRegistry bridge() {
    OtelTracer bridge = new OtelTracer(tracer, new OtelCurrentTraceContext(), _ -> {});
    OtelPropagator headers = new OtelPropagator(GlobalOpenTelemetry.getPropagators(), tracer);
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new FirstMatchingCompositeObservationHandler(
                new PropagatingSenderTracingObservationHandler<>(bridge, headers),
                new PropagatingReceiverTracingObservationHandler<>(bridge, headers)));
    return registry;
  }

  private void serve(Callable<?> work) throws Exception {
    Callable<Object> request =
        () -> {
          Span span = tracer.spanBuilder("request").setNoParent().startSpan();
          try {
            return Context.root().with(span).wrap(work).call();
          } finally {
            span.end();
          }
        };
    ExecutorService server = Executors.newFixedThreadPool(8);
    for (Future<?> answer : server.invokeAll(Collections.nCopies(REQUESTS, request))) {
      answer.get();
    }
    server.shutdown();
  }

  /** With few keys, so that sends wait for each other, and other threads pass them on. */
  private Object request(JdbcOutbox outbox, ReliableProducer producer) throws Exception {
    String trace = Span.current().getSpanContext().getTraceId();
    Message message = Message.to(topic).key(trace.substring(31)).text(trace);
    var sent = producer.send(message);
    outbox.inTransaction(connection -> outbox.append(connection, message));
    return sent.join();
  }

  private void handle(Received message, Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("select 1 as billed");
    }
    String trace = Span.current().getSpanContext().getTraceId();
    System.out.println(trace.equals(message.text()) ? "OWN TRACE" : "OTHER TRACE");
    handled.add(message.id());
  }
}
