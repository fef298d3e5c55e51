// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.engine.ParallelTasks;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.TopicTask;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Replicas of a service that start at the same time, before its topics exist. */
final class RocketStartIT {
  private final String address = Servers.rocketmq().address();
  private final String name = "start-" + UUID.randomUUID();
  private final List<TopicSpec> specs =
      List.of(
          spec("shared", 2, "last"),
          spec("a", 2, "shared"),
          spec("b", 3, "shared"),
          spec("c", 1, "own"));

  private TopicSpec spec(String topic, int lanes, String dead) {
    return TopicSpec.of(name + topic).lanes(lanes).groups(name).deadLetters(name + dead);
  }

  private void startReplica() {
    Set<Thread> threads = ConcurrentHashMap.newKeySet();
    List<TopicTask> tasks =
        specs.stream()
            .map(spec ->
                new TopicTask(
                    Set.of(spec.topic(), spec.deadLetters().orElseThrow()),
                    (batch, _) -> {
                      threads.add(Thread.currentThread());
                      assertTrue(batch.ensure(spec).isAsAsked());
                    }))
            .toList();
    try (Bowline replica = Patience.connect(address)) {
      BatchingAdmin.runTasksWith(replica.admin(), List.of(), tasks);
    }
    assertTrue(threads.size() > 1, threads::toString);
  }

  /** At a broker that hangs, each further change would add its own timeout to the start. */
  @Test
  void noOtherChangeBeginsBeforeTheFirstHasSucceeded() {
    List<String> steps = new CopyOnWriteArrayList<>();
    TopicTask failing =
        new TopicTask(
            Set.of(name + "a"),
            (batch, _) -> {
              steps.add("planned " + batch.plan(specs.get(1)).lanes());
              throw new IllegalStateException("planned");
            });
    TopicTask other = new TopicTask(Set.of(name + "c"), (_, _) -> steps.add("other"));

    try (Bowline service = Patience.connect(address)) {
      assertThrows(
          IllegalStateException.class,
          () -> BatchingAdmin.runTasksWith(service.admin(), List.of(), List.of(failing, other)));
    }

    assertEquals(1, steps.size(), steps::toString);
  }

  @Test
  void threeReplicasCreateTopicsThatShareAGroupAndTheirDeadLetters() {
    ParallelTasks.runConcurrently(List.of(1, 2, 3), _ -> startReplica());
    try (Bowline service = Patience.connect(address);
        ReliableProducer producer = service.producer("shop").open()) {
      assertEquals(2, service.admin().plan(TopicSpec.of(name + "shared")).lanes());
      Set<String> handled = ConcurrentHashMap.newKeySet();
      for (TopicSpec spec : specs) {
        assertTrue(service.admin().plan(spec).isAsAsked(), spec::toString);
        producer.send(Message.to(spec.topic()).key("k").text(spec.topic())).join();
        var _ = service.consumer(spec, name).start(message -> handled.add(message.text()));
      }
      Patience.until("what was sent before is handled", () -> handled.size() == specs.size());
    }
  }
}
