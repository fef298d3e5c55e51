// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.Audited;
import io.bowline.transport.BrokerAdmin;
import java.util.List;
import java.util.Set;

/** Implemented by an admin that needs fewer requests if it knows all topics of a task at once. */
public interface BatchingAdmin {
  /**
   * Returns an admin for one task, which audits these topics, counts the backlogs of their groups,
   * or plans and ensures them. It reuses the broker's answers, so the caller uses it on one thread
   * and drops it after the task. It returns and throws what this admin would: a topic that was
   * missing or unanswered is asked for again.
   */
  BrokerAdmin openBatch(List<Audited> topicUses);

  /** Runs the tasks of these topics with batches; by default in turn, and on this thread. */
  default void runTasks(List<Audited> topicUses, List<TopicTask> tasks) {
    runInTurn(openBatch(topicUses), tasks);
  }

  /**
   * Runs a task that starts consumers one after the other. Before that, it may read together the
   * numbers of lanes and the settings that each of them would ask for. The answers that they have
   * not taken are dropped after the task.
   *
   * @param topics those of the consumers, with their dead-letter topics
   */
  default void startConsumers(Set<String> topics, Runnable starts) {
    starts.run();
  }

  /** Opens a batch if the admin offers that, and otherwise returns the admin itself. */
  static BrokerAdmin openBatchIfOffered(BrokerAdmin admin, List<Audited> topicUses) {
    return admin instanceof BatchingAdmin batching ? batching.openBatch(topicUses) : admin;
  }

  /** Runs tasks as the admin offers, and otherwise in turn with the admin itself. */
  static void runTasksWith(BrokerAdmin admin, List<Audited> topicUses, List<TopicTask> tasks) {
    if (admin instanceof BatchingAdmin batching) {
      batching.runTasks(topicUses, tasks);
    } else {
      runInTurn(admin, tasks);
    }
  }

  private static void runInTurn(BrokerAdmin admin, List<TopicTask> tasks) {
    tasks.forEach(task -> task.work().accept(admin, Runnable::run));
  }
}
