// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.send.BareKafka.With;
import io.bowline.benchmarks.servers.Kafka;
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
final class KafkaSendFixture implements SendFixture {
  private static final int WINDOW = 10_000;
  private static final String SPRING_LABEL = "Spring";
  private static final String METERS_ONLY_LABEL = "meters only";
  private static final int LANES = 8;

  private final Kafka kafka = new Kafka();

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
  public List<Discipline> disciplines() {
    Entry<Contestant.Opener> spring =
        Entry.baseline(SPRING_LABEL, SpringKafka.opener(kafka.bootstrapServers, Map.of(), WINDOW));
    var bare =
        new Entry<>(
            "bare",
            SPRING_LABEL,
            BareKafka.opener(kafka.bootstrapServers, Map.of(), WINDOW, With.NOTHING));
    var tuned = new Entry<>("bare, tuned", SPRING_LABEL, tunedPlainClient(With.NOTHING));
    var bowline =
        new Entry<>("Bowline", SPRING_LABEL, BowlineContestant.opener(kafka.address, WINDOW));
    var sendAll =
        new Entry<>("Bowline, sendAll", SPRING_LABEL, BowlineBatches.opener(kafka.address, WINDOW));
    return List.of(
        new Discipline("pipelined", false, List.of(spring, bare, tuned, bowline, sendAll)),
        new Discipline("one by one", true, List.of(spring, bare, tuned, bowline)),
        new Discipline(
            "with metrics",
            false,
            List.of(
                contestantWithMetrics(METERS_ONLY_LABEL, meters -> List.of()),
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
                            context -> true)))),
        new Discipline(
            "what a layer above the client needs",
            false,
            List.of(
                Entry.baseline("bare", tunedPlainClient(With.NOTHING)),
                new Entry<>("bare, header", "bare", tunedPlainClient(With.HEADER)),
                new Entry<>("bare, future", "bare", tunedPlainClient(With.FUTURE)),
                new Entry<>(
                    "bare, header and future", "bare", tunedPlainClient(With.HEADER_AND_FUTURE)),
                new Entry<>(
                    "bare, short header and future",
                    "bare",
                    tunedPlainClient(With.SHORT_HEADER_AND_FUTURE)))));
  }

  private Entry<Contestant.Opener> contestantWithMetrics(
      String name, Function<MeterRegistry, List<ObservationHandler<?>>> handlers) {
    return new Entry<>(
        name,
        METERS_ONLY_LABEL,
        BowlineContestant.openerWithMetrics(kafka.address, WINDOW, handlers));
  }

  /** The bare client with the settings that Bowline gives it. */
  private Contestant.Opener tunedPlainClient(With extras) {
    return BareKafka.opener(
        kafka.bootstrapServers, Map.of("linger.ms", 0, "batch.size", 128 << 10), WINDOW, extras);
  }

  @Override
  public String freshTopic(Discipline discipline) throws Exception {
    return kafka.replaceTopic(LANES);
  }

  @Override
  public void close() {
    kafka.close();
  }
}
