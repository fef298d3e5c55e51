// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.LateStart;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Starts, pauses, resumes and stops one listener. Thread-safe. */
public final class ListenerLifecycle {
  public final Listener listener;
  public final ListenerLimits limits;
  private final Function<ListenerLimits, LateStart<RunningListener>> starter;
  private volatile @Nullable LateStart<RunningListener> runningOrPendingStart;
  private boolean startRequested;
  private @Nullable String pauseReason;

  public ListenerLifecycle(
      Listener listener, Function<ListenerLimits, LateStart<RunningListener>> starter) {
    this.listener = listener;
    this.starter = starter;
    this.limits = new ListenerLimits(id());
  }

  public String id() {
    return listener.settings().annotationValues().id();
  }

  /** The topics that the listener names, and its dead-letter topic; none on another broker. */
  public List<String> topicsOnPrimaryBroker() {
    ListenerSettings settings = listener.settings();
    ListenerSettings.AnnotationValues declared = settings.annotationValues();
    return declared.brokerBeanName().isEmpty()
        ? Stream.concat(
                declared.topics().names().stream(),
                settings.deadLetters().filter(dead -> !dead.isBlank()).stream())
            .toList()
        : List.of();
  }

  /**
   * The start of the listener, which may still wait for the broker; empty while the listener is
   * stopped.
   */
  public Optional<LateStart<RunningListener>> runningOrPendingStart() {
    return Optional.ofNullable(runningOrPendingStart);
  }

  public List<ReliableConsumer> consumers() {
    return startedListener().map(RunningListener::consumers).orElse(List.of());
  }

  private Optional<RunningListener> startedListener() {
    return runningOrPendingStart().flatMap(LateStart::startedResource);
  }

  /** Starts the listener; if it is paused, that is left to {@link #resume}. */
  public synchronized void start() {
    startedListener().ifPresent(RunningListener::requestTopicRefresh);
    if (runningOrPendingStart == null && pauseReason == null) {
      runningOrPendingStart = starter.apply(limits);
    }
    startRequested = true;
  }

  /** Stops the listener, and waits for its handlers. A paused listener stays paused. */
  public void stop() {
    LateStart<RunningListener> stopped;
    synchronized (this) {
      startRequested = false;
      stopped = runningOrPendingStart;
      runningOrPendingStart = null;
    }
    if (stopped != null) {
      stopped.close(); // outside the lock, since a handler may pause its own listener
    }
  }

  public void pause(String reason) {
    LateStart<RunningListener> waiting;
    synchronized (this) {
      pauseReason = reason;
      Optional<RunningListener> started = startedListener();
      if (started.isPresent()) {
        started.get().pause(reason);
        return;
      }
      waiting = runningOrPendingStart;
      runningOrPendingStart = null;
    }
    if (waiting != null) {
      waiting.close(); // a pending start would call the method once the broker is back
    }
  }

  public synchronized void resume() {
    pauseReason = null;
    startedListener().ifPresent(RunningListener::resume);
    if (startRequested) {
      start();
    }
  }
}
