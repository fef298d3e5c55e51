// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.GapStore;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.child.ChildJvm;
import io.bowline.testkit.engine.child.ParentProcessChannel;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import io.bowline.transport.engine.Connected;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * The main class of a service in its own process: Bowline's consumer, whose handler writes its
 * effects to a journal. It ends gracefully after {@link ChildJvm#stopGracefully}, and at once when
 * its standard input ends.
 */
final class ServiceProcess {
  private static final long MAX_BYTES_IN_MEMORY = 64L << 20;

  private final ServiceProcessSettings settings;
  private final EffectJournalWriter journalWriter;

  private ServiceProcess(ServiceProcessSettings settings, EffectJournalWriter journalWriter) {
    this.settings = settings;
    this.journalWriter = journalWriter;
  }

  /** Consumes messages until this process is asked to stop, is killed, or its parent has ended. */
  public static void main(String[] arguments) throws IOException {
    ParentProcessChannel parent = ParentProcessChannel.takeOverStandardStreams();
    ServiceProcessSettings settings = ServiceProcessSettings.read(parent.input());
    try (EffectJournalWriter effects =
            new EffectJournalWriter(settings.journal(), settings.name());
        Transport transport = Transports.open(settings.config())) {
      List<ReliableConsumer> consumers =
          new ServiceProcess(settings, effects).startConsumers(transport);
      parent.reportReady();
      if (parent.awaitStopRequest()) {
        consumers.forEach(consumer -> parent.print(consumer.close(ReliableConsumer.DEFAULT_DRAIN)));
      }
      // Some clients take long to end, and there is no need to wait for them.
      Runtime.getRuntime().halt(0);
    }
  }

  private List<ReliableConsumer> startConsumers(Transport transport) {
    Connected broker = new Connected(transport, settings.config(), _ -> {});
    List<ReliableConsumer> consumers = new ArrayList<>();
    Optional<GapStore> store =
        settings.gapStorePort() == 0
            ? Optional.empty()
            : Optional.of(new RemoteGapStore(settings.gapStorePort()));
    for (TopicAndGroups place : settings.consumedTopics()) {
      ConsumerBuilder consumer =
          new ConsumerBuilder(broker, place.topic(), place.group())
              .concurrency(settings.tuning().concurrency())
              .maxInMemory(settings.tuning().maxInMemory(), MAX_BYTES_IN_MEMORY)
              .maxSpan(settings.tuning().maxSpan())
              .retry(Retry.forever())
              .onGap(journalWriter::recordGap);
      store.ifPresent(consumer::gapStore);
      consumers.add(consumer.start(this::handleMessage));
    }
    return consumers;
  }

  private void handleMessage(Received message) {
    journalWriter.recordStarted(message);
    // Some messages take twice as long as others, so that later ones of other keys end before
    // earlier ones.
    long nanos = settings.tuning().handlerTime().toNanos();
    LockSupport.parkNanos(message.id().hashCode() % 2 == 0 ? nanos : 2 * nanos);
    journalWriter.recordFinished(message);
  }
}
