// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.ParallelTasks;
import io.bowline.transport.BrokerAdmin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/**
 * Runs the tasks of several topics at the same time, for a broker that answers several requests at
 * once. The caller sees the reports and the failure that it would see if they ran in turn, though
 * tasks behind a failed one may have run too.
 */
public final class ConcurrentTopicTasks {
  private final List<TopicTask> tasks;
  private final List<List<Runnable>> reportsByTask;
  private final NavigableMap<Integer, Throwable> failuresByTask = new ConcurrentSkipListMap<>();

  /** Tasks that run in turn, since the first one that names a topic decides its settings. */
  private record Chain(SortedSet<Integer> tasks, Set<String> changedTopics) {}

  private ConcurrentTopicTasks(List<TopicTask> tasks) {
    this.tasks = tasks;
    this.reportsByTask = tasks.stream().<List<Runnable>>map(_ -> new ArrayList<>()).toList();
  }

  /**
   * Returns when all tasks have ended and their reports have run.
   *
   * @param newBatch opens a batch for the thread that calls it
   */
  public static void run(List<TopicTask> tasks, int maxThreads, Supplier<BrokerAdmin> newBatch) {
    ConcurrentTopicTasks all = new ConcurrentTopicTasks(tasks);
    ParallelTasks.runConcurrently(
        all.findChains(), maxThreads, chain -> all.runChain(chain, newBatch.get()));
    all.reportAndThrowFirstFailure();
  }

  private List<Chain> findChains() {
    List<Chain> chains = new ArrayList<>();
    for (int task = 0; task < tasks.size(); task++) {
      Set<String> topics = tasks.get(task).changedTopics();
      Chain joined = new Chain(new TreeSet<>(Set.of(task)), new HashSet<>(topics));
      List<Chain> related =
          chains.stream().filter(one -> !Collections.disjoint(one.changedTopics, topics)).toList();
      for (Chain earlier : related) {
        joined.tasks.addAll(earlier.tasks);
        joined.changedTopics.addAll(earlier.changedTopics);
      }
      chains.removeAll(related);
      chains.add(joined);
    }
    chains.sort(Comparator.comparing(chain -> chain.tasks.first()));
    return chains;
  }

  private void runChain(Chain chain, BrokerAdmin batch) {
    for (int task : chain.tasks) {
      // A task ahead of a failed one still runs, since its own failure would be the first.
      if (failuresByTask.lowerKey(task) != null) {
        return;
      }
      try {
        tasks.get(task).work().accept(batch, reportsByTask.get(task)::add);
      } catch (RuntimeException | Error failure) {
        failuresByTask.put(task, failure);
      }
    }
  }

  private void reportAndThrowFirstFailure() {
    reportsByTask.forEach(reports -> reports.forEach(Runnable::run));
    Throwable first = failuresByTask.isEmpty() ? null : failuresByTask.firstEntry().getValue();
    if (first instanceof RuntimeException thrown) {
      throw thrown;
    }
    if (first instanceof Error thrown) {
      throw thrown;
    }
  }
}
