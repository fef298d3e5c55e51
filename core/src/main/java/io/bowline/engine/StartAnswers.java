// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Answers that the stores of one start share, so that a service with many listeners does not ask
 * the same for each. A store takes the instance when it is constructed, since it may ask on another
 * thread. The answers are dropped when the start ends. Thread-safe.
 */
public final class StartAnswers {
  private static final StartAnswers NONE = new StartAnswers(false);
  private static final ThreadLocal<StartAnswers> OF_THREAD = new ThreadLocal<>();

  private final Map<Object, Object> answersByQuestion = new ConcurrentHashMap<>();
  private final long begunNanos = System.nanoTime();
  private volatile boolean starting;

  private StartAnswers(boolean starting) {
    this.starting = starting;
  }

  /** Runs a start. The stores that it constructs on this thread share their answers meanwhile. */
  public static void shareDuring(Runnable start) {
    StartAnswers answers = new StartAnswers(true);
    OF_THREAD.set(answers);
    try {
      start.run();
    } finally {
      OF_THREAD.remove();
      answers.end();
    }
  }

  /**
   * Treats the tasks that this thread runs within a time as one start, for periodic tasks that open
   * their stores anew. Each task calls this first, and gets no older answer.
   */
  public static void shareAmongTasksOfThread(Duration maxAge) {
    StartAnswers earlier = current();
    if (!earlier.starting || System.nanoTime() - earlier.begunNanos >= maxAge.toNanos()) {
      earlier.end();
      OF_THREAD.set(new StartAnswers(true));
    }
  }

  private void end() {
    starting = false;
    answersByQuestion.clear();
  }

  /** Those of the start that this thread runs. Outside of one, nothing is kept. */
  public static StartAnswers current() {
    StartAnswers answers = OF_THREAD.get();
    return answers == null ? NONE : answers;
  }

  public boolean isStarting() {
    return starting;
  }

  public <T> Optional<T> find(Object question, Class<T> type) {
    return Optional.ofNullable(starting ? type.cast(answersByQuestion.get(question)) : null);
  }

  public void keep(Object question, Object answer) {
    if (starting) {
      answersByQuestion.put(question, answer);
    }
  }
}
