// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.observation.ObservationHandler;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/**
 * One Kafka broker. Each measurement has its own topic, which is deleted afterwards to free the
 * disk.
 */
final class KafkaSendFixture implements SendBenchmarkFixture {
  private static final int WINDOW = 10_000;
  private static final String TUNED_LABEL = "bare, tuned";
  private static final String METERS_ONLY_LABEL = "meters only";
  private static final int LANES = 8;

  /** The settings that Bowline gives to the client. */
  private static final Map<String, Object> BOWLINE_TUNING =
      Map.of("linger.ms", 0, "batch.size", 128 << 10);

  private final KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker();

  KafkaSendFixture() throws Exception {
    // By default a deleted topic takes its disk space for another minute.
    ConfigResource allBrokers = new ConfigResource(ConfigResource.Type.BROKER, "");
    Collection<AlterConfigOp> atOnce =
        List.of(
            new AlterConfigOp(
                new ConfigEntry("log.segment.delete.delay.ms", "1000"), AlterConfigOp.OpType.SET));
    kafka.admin.incrementalAlterConfigs(Map.of(allBrokers, atOnce)).all().get();
  }

  @Override
  public String title() {
    return kafka.title + ", " + LANES + " partitions";
  }

  @Override
  public List<Comparison> comparisons() {
    var spring =
        new NamedContestant<>(
            "Spring",
            TUNED_LABEL,
            SpringKafkaProducerAdapter.opener(kafka.bootstrapServers, Map.of(), WINDOW));
    var bare =
        new NamedContestant<>(
            "bare",
            TUNED_LABEL,
            PlainKafkaProducerAdapter.opener(kafka.bootstrapServers, Map.of(), WINDOW));
    var tuned =
        NamedContestant.baseline(
            TUNED_LABEL,
            PlainKafkaProducerAdapter.opener(kafka.bootstrapServers, BOWLINE_TUNING, WINDOW));
    var handWritten =
        new NamedContestant<ProducerUnderTest.Opener>(
            "hand-written",
            TUNED_LABEL,
            outcomes ->
                new HandWrittenKafkaProducer(
                    PlainKafkaProducerAdapter.settings(kafka.bootstrapServers, BOWLINE_TUNING),
                    WINDOW,
                    outcomes));
    var bowline =
        new NamedContestant<>(
            "Bowline", TUNED_LABEL, BowlineProducerAdapter.opener(kafka.address, WINDOW));
    var sendAll =
        new NamedContestant<>(
            "Bowline, sendAll",
            TUNED_LABEL,
            BowlineBatchProducerAdapter.opener(kafka.address, WINDOW));
    return List.of(
        new Comparison("pipelined", false, List.of(tuned, spring, handWritten, bowline, sendAll)),
        new Comparison("one by one", true, List.of(tuned, bare, spring, bowline)),
        new Comparison(
            "with metrics",
            false,
            List.of(
                contestantWithMetrics(METERS_ONLY_LABEL, _ -> List.of()),
                contestantWithMetrics(
                    "with Actuator",
                    meters ->
                        List.of(
                            DefaultMeterObservationHandler.builder(meters)
                                .includeActiveObservationLongTaskTimer(false)
                                .build())),
                contestantWithMetrics(
                    "with Actuator, long task timer",
                    meters ->
                        List.of(
                            DefaultMeterObservationHandler.builder(meters)
                                .includeActiveObservationLongTaskTimer(true)
                                .build())),
                contestantWithMetrics(
                    "with a further observation handler",
                    meters ->
                        List.of(
                            DefaultMeterObservationHandler.builder(meters)
                                .includeActiveObservationLongTaskTimer(true)
                                .build(),
                            _ -> true)))));
  }

  private NamedContestant<ProducerUnderTest.Opener> contestantWithMetrics(
      String name, Function<MeterRegistry, List<ObservationHandler<?>>> handlers) {
    return new NamedContestant<>(
        name,
        METERS_ONLY_LABEL,
        BowlineProducerAdapter.openerWithMetrics(kafka.address, WINDOW, handlers));
  }

  @Override
  public String freshTopic(Comparison comparison) throws Exception {
    return kafka.replaceTopic(LANES);
  }

  @Override
  public void close() {
    kafka.close();
  }
}
