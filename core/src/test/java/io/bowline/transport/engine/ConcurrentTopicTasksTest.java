// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.audit.TopicAudit;
import io.bowline.engine.ParallelTasks;
import io.bowline.transport.Await;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ConcurrentTopicTasksTest {
  private final List<String> ran = new CopyOnWriteArrayList<>();
  private final List<String> reported = new ArrayList<>();

  private static final class UnusedAdmin implements BrokerAdmin {
    @Override
    public Provisioning provide(TopicSpec topic, Provisioning.Mode mode) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Backlog backlog(String topic, String group) {
      throw new UnsupportedOperationException();
    }

    @Override
    public TopicAudit audit(String topic) {
      throw new UnsupportedOperationException();
    }
  }

  private static void run(TopicTask... tasks) {
    ConcurrentTopicTasks.run(List.of(tasks), 8, UnusedAdmin::new);
  }

  /** A task that ends after these others, and fails if its name says so. */
  private TopicTask task(String name, Set<String> topics, String... awaited) {
    Thread caller = Thread.currentThread();
    return new TopicTask(
        topics,
        (_, inOrder) -> {
          Await.until("the others have run", () -> ran.containsAll(List.of(awaited)));
          ran.add(name);
          if (name.startsWith("failing")) {
            throw new IllegalStateException(name);
          }
          inOrder.execute(
              () -> reported.add(Thread.currentThread().equals(caller) ? name : "elsewhere"));
        });
  }

  @Test
  void reportsRunOnTheCallersThreadInTheOrderOfTheTasks() {
    run(task("a", Set.of("a"), "b"), task("b", Set.of("b"), "c"), task("c", Set.of("c")));
    assertEquals(List.of("c", "b", "a"), ran);
    assertEquals(List.of("a", "b", "c"), reported);
  }

  @Test
  void tasksThatChangeTheSameTopicRunInTheirOrder() {
    run(
        task("a", Set.of("a", "dead"), "apart"),
        task("b", Set.of("b")),
        task("c", Set.of("b", "dead")),
        task("apart", Set.of("apart")));
    assertEquals(List.of("apart", "a", "b", "c"), ran);
  }

  @Test
  void theFailureOfTheEarliestTaskIsThrownAlsoIfItComesLast() {
    Exception thrown =
        assertThrows(
            IllegalStateException.class,
            () ->
                run(
                    task("a", Set.of("dead"), "failing later"),
                    task("failing first", Set.of("dead")),
                    task("failing later", Set.of()),
                    task("behind", Set.of("dead"))));
    assertEquals("failing first", thrown.getMessage());
    assertEquals(List.of("failing later", "a", "failing first"), ran);
    assertEquals(List.of("a"), reported);
  }

  @Test
  void requestsInsideTheTasksShareTheirLimit() {
    List<Boolean> onThreadOfTask = new CopyOnWriteArrayList<>();
    TopicTask task =
        new TopicTask(
            Set.of(),
            (_, _) -> {
              Thread ofTask = Thread.currentThread();
              ParallelTasks.runConcurrently(
                  List.of(0, 1), _ -> onThreadOfTask.add(Thread.currentThread().equals(ofTask)));
              Await.until("all tasks have asked", () -> onThreadOfTask.size() == 16);
            });
    run(IntStream.range(0, 8).mapToObj(_ -> task).toArray(TopicTask[]::new));
    assertEquals(Set.of(true), Set.copyOf(onThreadOfTask));
  }

  @Test
  void aTaskThatOutlastsTheOthersMakesItsRequestsTogether() {
    List<Thread> ofTasks = new CopyOnWriteArrayList<>();
    List<Thread> ofRequests = new CopyOnWriteArrayList<>();
    TopicTask task =
        new TopicTask(
            Set.of(),
            (_, _) -> {
              ofTasks.add(Thread.currentThread());
              Await.until("all tasks have begun", () -> ofTasks.size() == 8);
              if (Thread.currentThread().equals(ofTasks.getFirst())) {
                Await.until(
                    "the others have ended",
                    () -> ofTasks.stream().skip(1).noneMatch(Thread::isAlive));
                ParallelTasks.runConcurrently(
                    List.of(0, 1), _ -> ofRequests.add(Thread.currentThread()));
              }
            });
    run(IntStream.range(0, 8).mapToObj(_ -> task).toArray(TopicTask[]::new));
    assertEquals(List.of(false, false), ofRequests.stream().map(ofTasks::contains).toList());
  }
}
