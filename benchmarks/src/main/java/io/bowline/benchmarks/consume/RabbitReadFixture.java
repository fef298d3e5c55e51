// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.servers.Distance;
import io.bowline.benchmarks.servers.Rabbit;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The RabbitMQ node for consumer benchmarks. Its quorum queues are filled before each measurement.
 */
final class RabbitReadFixture implements ReadFixture {
  private static final int LANES = 4;
  private static final String TOPIC = "to-read";
  private static final List<String> QUEUES = Rabbit.queues(TOPIC, LANES);

  private final Rabbit rabbit = new Rabbit();
  private final List<Distance> latencyProxies = new ArrayList<>();

  @Override
  public String title() {
    return rabbit.title + ", " + LANES + " quorum queues";
  }

  @Override
  public List<Discipline> disciplines() throws IOException {
    List<Discipline> all =
        new ArrayList<>(
            List.of(emptyHandlerDiscipline(rabbit.address, "nothing to do, 10,000 keys")));
    if (Distance.isLocal(rabbit.address)) {
      for (int millis : List.of(2, 20)) {
        Distance link = new Distance(rabbit.address, Duration.ofMillis(millis));
        latencyProxies.add(link);
        all.add(emptyHandlerDiscipline(link.address(), millis + " ms away, nothing to do"));
      }
    }
    return all;
  }

  private static Discipline emptyHandlerDiscipline(String address, String name) {
    return new Discipline(
        name,
        50_000,
        10_000,
        Duration.ZERO,
        List.of(
            Entry.baseline("Spring", SpringReaders.rabbit(address, QUEUES)),
            new Entry<>(
                "bare, ack multiple per 100",
                "Spring",
                BareRabbitReader.opener(address, QUEUES, 100)),
            new Entry<>("Bowline", "Spring", BowlineReader.opener(address))));
  }

  @Override
  public Task.Source prepareMessages(Discipline discipline, Entry<Reader.Opener> reader, Fill fill)
      throws Exception {
    rabbit.ensureEmptyTopic(TOPIC, LANES);
    fill.sendToTopic(rabbit.bowline, TOPIC);
    return new Task.Source(TOPIC, Rabbit.GROUP);
  }

  @Override
  public void close() throws IOException {
    for (Distance link : latencyProxies) {
      link.close();
    }
    rabbit.close();
  }
}
