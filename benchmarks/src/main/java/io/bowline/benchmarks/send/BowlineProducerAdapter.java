// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.Order;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Bowline's producer with its default settings. */
final class BowlineProducerAdapter implements ProducerUnderTest {
  private final Bowline bowline;
  private final ReliableProducer producer;
  private final BiConsumer<@Nullable Object, @Nullable Throwable> outcomeRecorder;

  private BowlineProducerAdapter(
      Bowline bowline, ReliableProducer producer, SendOutcomeCounter tally) {
    this.bowline = bowline;
    this.producer = producer;
    this.outcomeRecorder = (_, failure) -> tally.recordOutcome(failure);
  }

  static Opener opener(String address, int window) {
    return opener(address, window, Order.STRICT);
  }

  static Opener opener(String address, int window, Order order) {
    return opener(address, window, order, UnaryOperator.identity());
  }

  /**
   * Opens producers with a registry for Prometheus, and one for observations that has these
   * handlers.
   */
  static Opener openerWithMetrics(
      String address, int window, Function<MeterRegistry, List<ObservationHandler<?>>> handlers) {
    return opener(
        address,
        window,
        Order.STRICT,
        builder -> {
          MeterRegistry meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
          ObservationRegistry observations = ObservationRegistry.create();
          handlers.apply(meters).forEach(observations.observationConfig()::observationHandler);
          return builder.metrics(meters).observations(observations);
        });
  }

  private static Opener opener(
      String address, int window, Order order, UnaryOperator<Bowline.Builder> settings) {
    return tally -> {
      Bowline bowline =
          settings.apply(Bowline.at(address).connectTimeout(Patience.connect())).connect();
      ProducerBuilder producer =
          bowline.producer("benchmark").window(window, ProducerComparisonRunner.WINDOW_BYTES);
      return new BowlineProducerAdapter(bowline, producer.order(order).open(), tally);
    };
  }

  @Override
  public void send(String topic, String key, byte[] body) {
    var _ = producer.send(Message.to(topic).key(key).body(body)).whenComplete(outcomeRecorder);
  }

  @Override
  public void sendAndWait(String topic, String key, byte[] body) {
    producer.send(Message.to(topic).key(key).body(body)).join();
  }

  @Override
  public void close() {
    bowline.close();
  }
}
