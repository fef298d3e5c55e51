// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationView;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Traces through an outbox, whose relay runs on threads of its own. */
final class OutboxTraceTest {
  private static final String HEADER = "traceparent";
  private static final Message MESSAGE = Message.to("orders").key("user-7").text("100");

  private final InMemoryBroker broker = InMemoryBroker.named("trace-" + UUID.randomUUID());
  private final ObservationRegistry registry = ObservationRegistry.create();

  /** A tracer whose context is the path of observations that led to the current one. */
  private static final class Paths implements ObservationHandler<Observation.Context> {
    @Override
    public void onStart(Observation.Context context) {
      ObservationView parent = context.getParentObservation();
      String before = parent == null ? "" : parent.getContextView().getRequired(HEADER);
      if (context instanceof ReceiverContext<?> receiver) {
        before = read(receiver);
      }
      String path = before + "/" + context.getName();
      context.put(HEADER, path);
      if (context instanceof SenderContext<?> sender) {
        write(sender, path);
      }
    }

    private static <C> String read(ReceiverContext<C> from) {
      return String.valueOf(
          from.getGetter().get(Objects.requireNonNull(from.getCarrier()), HEADER));
    }

    private static <C> void write(SenderContext<C> to, String path) {
      to.getSetter().set(to.getCarrier(), HEADER, path);
    }

    @Override
    public boolean supportsContext(Observation.Context context) {
      return true;
    }
  }

  OutboxTraceTest() {
    registry.observationConfig().observationHandler(new Paths());
  }

  private Bowline connect() {
    Bowline bowline = Bowline.at(broker.address()).observations(registry).connect();
    bowline.admin().ensure(TopicSpec.of("orders"));
    return bowline;
  }

  private void assertSentWithin(String... requests) {
    Patience.until("all is sent", () -> broker.stored("orders").size() == requests.length);
    assertEquals(
        List.of(requests).stream()
            .map(request -> "/" + request + "/bowline.append/bowline.relay/bowline.send")
            .toList(),
        broker.stored("orders").stream().map(sent -> sent.headers().get(HEADER)).toList());
  }

  @Test
  void eachMessageIsSentInTheTraceThatAppendedIt() throws Exception {
    DataSource database = TestDatabases.h2();
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop").observations(registry).keySequences("shop");
    for (String request : List.of("first", "second")) {
      Observation.createNotStarted(request, registry)
          .observeChecked(() -> outbox.inTransaction(in -> outbox.append(in, MESSAGE)));
    }
    try (Bowline bowline = connect();
        OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
      assertSentWithin("first", "second");
      relay.close(Patience.limit());
    }
  }

  @Test
  void aTraceContinuesThroughADurableProducer(@TempDir Path folder) {
    connect().close();
    try (DurableProducer producer =
        DurableProducer.at(folder.resolve("outbox"), "shop")
            .observations(registry)
            .open(this::connect)) {
      Observation.createNotStarted("request", registry).observe(() -> producer.send(MESSAGE));
      assertSentWithin("request");
    }
  }

  @Test
  void withoutATracerTheMetersAreThoseOfRealObservations() throws Exception {
    List<String> real = countMeters(true);
    assertEquals(6, real.size(), real::toString);
    assertEquals(real, countMeters(false));
  }

  /** The timers of a backlog that is relayed, with their counts, and those of running ones. */
  private static List<String> countMeters(boolean withOwnHandler) throws Exception {
    MeterRegistry meters = new SimpleMeterRegistry();
    ObservationRegistry metering = ObservationRegistry.create();
    metering
        .observationConfig()
        .observationHandler(
            DefaultMeterObservationHandler.builder(meters)
                .includeActiveObservationLongTaskTimer(true)
                .build());
    if (withOwnHandler) {
      metering.observationConfig().observationHandler(_ -> true);
    }
    DataSource database = TestDatabases.h2();
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop").observations(metering);
    List<Message> backlog = IntStream.range(0, 200).mapToObj(i -> MESSAGE.key("k" + i)).toList();
    outbox.inTransaction(in -> outbox.append(in, backlog));
    String address = InMemoryBroker.named("meters-" + UUID.randomUUID()).address();
    try (Bowline bowline = Bowline.at(address).observations(metering).connect()) {
      bowline.admin().ensure(TopicSpec.of("orders"));
      try (OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
        Patience.until("all is sent", () -> outbox.pending().rows() == 0);
        relay.close(Patience.limit());
      }
    }
    return meters.getMeters().stream()
        .map(meter -> meter.getId() + " " + meter.measure().iterator().next().getValue())
        .sorted()
        .toList();
  }
}
