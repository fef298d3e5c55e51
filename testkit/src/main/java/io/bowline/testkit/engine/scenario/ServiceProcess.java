// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.GapStore;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.testkit.engine.broker.Environment.Place;
import io.bowline.testkit.engine.child.ChildJvm;
import io.bowline.transport.Connected;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * The main class of a service in its own process: Bowline's consumer, whose handler writes its
 * effects to a journal. It ends in order after {@link #LEAVE}, and at once when its standard input
 * ends.
 */
final class ServiceProcess {
  static final int LEAVE = 'l';
  private static final long MOST_BYTES = 64L << 20;

  private final ServiceSettings settings;
  private final EffectWriter effects;

  private ServiceProcess(ServiceSettings settings, EffectWriter effects) {
    this.settings = settings;
    this.effects = effects;
  }

  /** Runs until it receives {@link #LEAVE}, is killed, or its parent has ended. */
  public static void main(String[] arguments) throws IOException {
    PrintStream out = new PrintStream(System.out, true, UTF_8);
    // A client's log must not mix with what the parent reads.
    System.setOut(System.err);
    DataInputStream in = new DataInputStream(System.in);
    ServiceSettings settings = ServiceSettings.read(in);
    try (EffectWriter effects = new EffectWriter(settings.journal(), settings.name());
        Transport transport = Transports.open(settings.config())) {
      List<ReliableConsumer> consumers = new ServiceProcess(settings, effects).start(transport);
      out.println(ChildJvm.JOINED);
      if (in.read() == LEAVE) {
        consumers.forEach(consumer -> out.println(consumer.close(ReliableConsumer.DEFAULT_DRAIN)));
      }
      // Some clients take long to end, and there is no need to wait for them.
      Runtime.getRuntime().halt(0);
    }
  }

  private List<ReliableConsumer> start(Transport transport) {
    Connected broker = new Connected(transport, settings.config(), opened -> {});
    List<ReliableConsumer> consumers = new ArrayList<>();
    Optional<GapStore> store =
        settings.gaps() == 0 ? Optional.empty() : Optional.of(new RemoteGapStore(settings.gaps()));
    for (Place place : settings.places()) {
      ConsumerBuilder consumer =
          new ConsumerBuilder(broker, place.topic(), place.group())
              .concurrency(settings.pace().concurrency())
              .maxInMemory(settings.pace().maxInMemory(), MOST_BYTES)
              .maxSpan(settings.pace().maxSpan())
              .retry(Retry.forever())
              .onGap(effects::misses);
      store.ifPresent(consumer::gapStore);
      consumers.add(consumer.start(this::handle));
    }
    return consumers;
  }

  private void handle(Received message) {
    effects.began(message);
    // Some take twice as long as others, so that later ones of other keys end before earlier ones.
    long nanos = settings.pace().work().toNanos();
    LockSupport.parkNanos(message.id().hashCode() % 2 == 0 ? nanos : 2 * nanos);
    effects.did(message);
  }
}
