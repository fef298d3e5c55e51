// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.LateStart;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Whether one listener runs, is paused or is stopped. Thread-safe. */
final class ListenerRun {
  final Listener listener;
  private final Supplier<LateStart<RunningListener>> starter;
  private volatile @Nullable LateStart<RunningListener> running;
  private boolean wanted;
  private @Nullable String paused;

  ListenerRun(Listener listener, Supplier<LateStart<RunningListener>> starter) {
    this.listener = listener;
    this.starter = starter;
  }

  String id() {
    return listener.settings().declared().id();
  }

  /** Its consumer, which may still wait for the broker; empty while it is stopped. */
  Optional<LateStart<RunningListener>> running() {
    return Optional.ofNullable(running);
  }

  Optional<ReliableConsumer> consumer() {
    return running().flatMap(LateStart::started).map(RunningListener::consumer);
  }

  /** Starts it; if it is paused, that is left to {@link #resume}. */
  synchronized void start() {
    if (running == null && paused == null) {
      running = starter.get();
    }
    wanted = true;
  }

  /** Waits for its handlers. A pause outlasts this. */
  void stop() {
    LateStart<RunningListener> stopped;
    synchronized (this) {
      wanted = false;
      stopped = running;
      running = null;
    }
    if (stopped != null) {
      stopped.close(); // outside the lock, since a handler may pause its own listener
    }
  }

  void pause(String reason) {
    LateStart<RunningListener> waiting;
    synchronized (this) {
      paused = reason;
      Optional<ReliableConsumer> consumer = consumer();
      if (consumer.isPresent()) {
        consumer.get().pause(reason);
        return;
      }
      waiting = running;
      running = null;
    }
    if (waiting != null) {
      waiting.close(); // it would call the method as soon as the broker is back
    }
  }

  synchronized void resume() {
    paused = null;
    consumer().ifPresent(ReliableConsumer::resume);
    if (wanted) {
      start();
    }
  }
}
