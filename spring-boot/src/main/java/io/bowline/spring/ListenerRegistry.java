// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.engine.LateStart;
import io.bowline.engine.ParallelTasks;
import io.bowline.spring.engine.codec.EventClassRegistry;
import io.bowline.spring.engine.lifecycle.LifecyclePhases;
import io.bowline.spring.engine.listener.Listener;
import io.bowline.spring.engine.listener.ListenerConsumerStarter;
import io.bowline.spring.engine.listener.ListenerLifecycle;
import io.bowline.spring.engine.listener.ListenerMethod;
import io.bowline.spring.engine.listener.ListenerMethodScanner;
import io.bowline.spring.engine.listener.RunningListener;
import io.bowline.spring.engine.listener.UnknownListenerIdCheck;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.springframework.context.SmartLifecycle;

/**
 * The bean that runs the {@link BowlineListener} methods, and pauses, resumes, limits, stops and
 * starts them by {@linkplain BowlineListener#id id}. Listeners start last and stop first, so that
 * whatever they use is there. An id that several listeners have means all of them. Every method
 * that takes an id throws {@link IllegalArgumentException} if no listener has it. Thread-safe. Not
 * final only so that it can be injected with {@code @Lazy}.
 */
public class ListenerRegistry implements SmartLifecycle {
  private final ListenerMethodScanner scan;
  private final Listener.Factory factory;
  private final ListenerConsumerStarter consumers;
  private final EventClassRegistry events;
  private final List<ListenerLifecycle> listenerLifecycles = new CopyOnWriteArrayList<>();

  /**
   * The listeners that run whenever this registry does: those with {@code auto-startup}, as changed
   * by later starts and stops by id. It outlasts a stop of the context, which may be restarted.
   */
  private final Set<ListenerLifecycle> enabledListeners = ConcurrentHashMap.newKeySet();

  private volatile boolean scanned;
  private volatile boolean started;

  ListenerRegistry(
      ListenerMethodScanner scan,
      Listener.Factory factory,
      ListenerConsumerStarter consumers,
      EventClassRegistry events) {
    this.events = events;
    this.scan = scan;
    this.factory = factory;
    this.consumers = consumers;
  }

  /** The ids of all listeners, sorted; empty before the application has started. */
  public Set<String> ids() {
    return Collections.unmodifiableSet(
        new TreeSet<>(listenerLifecycles.stream().map(ListenerLifecycle::id).toList()));
  }

  /**
   * The consumers of a listener, for their health, backlog, gaps and parked keys. There is none
   * while it is stopped or waits for the broker. Do not close them: use {@link #stop(String)}.
   */
  public List<ReliableConsumer> consumers(String id) {
    return requireListenersWithId(id).stream().flatMap(run -> run.consumers().stream()).toList();
  }

  /**
   * Starts no more calls of a listener until {@link #resume}; running ones finish. It keeps its
   * lanes. One that does not run yet starts only when it is resumed.
   *
   * @param reason shown in its health
   */
  public void pause(String id, String reason) {
    requireListenersWithId(id).forEach(run -> run.pause(reason));
  }

  /** Ends a pause; does nothing if there is none. */
  public void resume(String id) {
    requireListenersWithId(id).forEach(ListenerLifecycle::resume);
  }

  /**
   * Changes the most calls of a listener that run at the same time, without a rebalance; running
   * calls finish. The value replaces the configured one in this instance until the application
   * ends, also over a stop and start of the listener. It counts for all topics of the listener
   * together if that has an inbox or a configured concurrency, and otherwise for each. A warning is
   * logged if listeners with an inbox or a transaction can then take the whole connection pool. If
   * the listeners of this id have different configured concurrencies, those with 1 keep it.
   *
   * @throws IllegalArgumentException if it is less than 1
   * @throws IllegalStateException if the listener was ported from Spring AMQP with one thread,
   *     whose order it keeps
   */
  public void setConcurrency(String id, int calls) {
    consumers.setConcurrency(requireListenersWithId(id), calls);
  }

  /**
   * Sets the most calls of a listener per second, for each of its topics. The value replaces the
   * configured one in this instance until the application ends, also over a stop and start of the
   * listener.
   *
   * @throws IllegalArgumentException unless it is above 0 and at most a million
   * @throws IllegalStateException if its messages share transactions
   */
  public void setRateLimit(String id, double perSecond) {
    requireRateAllowed(id, perSecond);
    requireListenersWithId(id).forEach(run -> run.limits.setCallsPerSecond(perSecond));
  }

  void requireRateAllowed(String id, double perSecond) {
    CallLimits.requireValidRate(perSecond);
    consumers.requireRateCanBeLimited(requireListenersWithId(id));
  }

  /**
   * Removes the rate limit of a listener in this instance, also a configured one, until the
   * application ends.
   */
  public void removeRateLimit(String id) {
    requireListenersWithId(id)
        .forEach(run -> run.limits.setCallsPerSecond(CallLimits.NO_RATE_LIMIT));
  }

  /**
   * Starts a listener that was stopped or has {@code auto-startup=false}. One that runs only lists
   * the topics of its pattern again, in the background.
   */
  public void start(String id) {
    for (ListenerLifecycle listener : requireListenersWithId(id)) {
      listener.start();
      enabledListeners.add(listener);
    }
  }

  /**
   * Stops a listener, so that other members take its lanes. Waits for running calls as a shutdown
   * does, 15 s by default, so a listener should {@link #pause} itself instead.
   */
  public void stop(String id) {
    List<ListenerLifecycle> listeners = requireListenersWithId(id);
    listeners.forEach(enabledListeners::remove);
    ParallelTasks.closeConcurrently(listeners, ListenerLifecycle::stop);
  }

  private List<ListenerLifecycle> requireListenersWithId(String id) {
    List<ListenerLifecycle> found =
        listenerLifecycles.stream().filter(run -> run.id().equals(id)).toList();
    if (found.isEmpty()) {
      throw new IllegalArgumentException(
          "No listener has the id %s. %s"
              .formatted(
                  id,
                  scanned
                      ? "The ids are " + ids()
                      : "Listeners are known once the application has started"));
    }
    return found;
  }

  /**
   * Starts all listeners, except those with {@code auto-startup=false}. After {@link #stop()}, it
   * starts those that were running before. Spring calls this.
   */
  @Override
  public void start() {
    consumers.startContext().captureThreadContextOnce();
    findAndRegisterListenersOnce();
    if (started) {
      enableAutoStartupListeners(listenerLifecycles);
    }
    started = true;
    try {
      consumers.brokers().createTopics();
      consumers
          .brokers()
          .startListeners(
              enabledListeners.stream()
                  .flatMap(one -> one.topicsOnPrimaryBroker().stream())
                  .collect(Collectors.toSet()),
              () -> startEnabledListeners(listenerLifecycles));
      consumers.brokers().finishAuditOfStart(events.topics(), !listenerLifecycles.isEmpty());
    } catch (RuntimeException | Error failure) {
      stop();
      throw failure;
    }
  }

  /** Finds and checks the listeners, once. */
  void findAndRegisterListenersOnce() {
    if (!scanned) {
      registerListeners(scan.findAllMethods(this::registerLateListeners));
      scanned = true;
      UnknownListenerIdCheck.rejectOrWarn(factory.properties(), ids(), consumers.environment());
      consumers.brokers().topics().addEventTopicsAndValidate(events.topics());
    }
  }

  private List<ListenerLifecycle> registerListeners(List<ListenerMethod> methods) {
    List<Listener> listeners = factory.createListeners(methods);
    consumers.validateAndRegister(listeners);
    List<ListenerLifecycle> fresh =
        listeners.stream()
            .map(one -> new ListenerLifecycle(one, limits -> consumers.start(one, limits)))
            .toList();
    enableAutoStartupListeners(fresh);
    listenerLifecycles.addAll(fresh);
    return fresh;
  }

  /** Adds the methods of a bean that was created after the start. */
  private synchronized void registerLateListeners(List<ListenerMethod> methods) {
    List<ListenerMethod> all = new ArrayList<>(methods);
    listenerLifecycles.forEach(run -> all.addAll(run.listener.methods()));
    for (Listener listener : factory.createListeners(all)) {
      List<ListenerMethod> sharing = listener.methods();
      if (!methods.containsAll(sharing) && !Collections.disjoint(methods, sharing)) {
        throw sharing
            .getFirst()
            .declarationError(
                "its bean was created after the consumer of its topic and group had started with"
                    + " other methods. Let its @Bean method return its class, or remove @Lazy");
      }
    }
    List<ListenerLifecycle> fresh = registerListeners(methods);
    if (started) {
      startEnabledListeners(fresh);
    }
  }

  private void enableAutoStartupListeners(List<ListenerLifecycle> candidates) {
    candidates.stream()
        .filter(run -> run.listener.settings().isAutoStartup())
        .forEach(enabledListeners::add);
  }

  private void startEnabledListeners(List<ListenerLifecycle> candidates) {
    candidates.stream().filter(enabledListeners::contains).forEach(ListenerLifecycle::start);
  }

  /** The consumers that run or wait for the broker. */
  List<LateStart<RunningListener>> runningOrStartingListeners() {
    return listenerLifecycles.stream()
        .flatMap(run -> run.runningOrPendingStart().stream())
        .toList();
  }

  /** Stops all listeners. Spring calls this. */
  @Override
  public void stop() {
    started = false;
    consumers.stop(listenerLifecycles);
  }

  @Override
  public boolean isRunning() {
    return started;
  }

  @Override
  public int getPhase() {
    return LifecyclePhases.LISTENERS;
  }
}
