// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * Random events for the services of a scenario: they are killed, paused and replaced, and their
 * broker and network fail, in an order selected by the seed. Each event occurs once before any is
 * repeated. After each one the scenario continues until messages are processed again. Used by one
 * thread.
 */
public final class RandomFaultInjector {
  private static final int EFFECTS_BETWEEN_EVENTS = 30;

  private final ConsumerFaultScenario scenario;
  private final Random random;
  private final List<Fault> faults;
  private final Map<String, Integer> countsByEvent = new TreeMap<>();

  /** A fault of the broker or the network that ends by itself. */
  public record Fault(String name, Runnable action) {}

  public RandomFaultInjector(ConsumerFaultScenario scenario, Random random, List<Fault> faults) {
    this.scenario = scenario;
    this.random = random;
    this.faults = faults;
  }

  /** Starts two services, and then injects random faults and restarts for the given time. */
  public void runFor(Duration time) {
    scenario.startService();
    scenario.startService();
    scenario.awaitMoreEffects(EFFECTS_BETWEEN_EVENTS);
    List<Fault> all = new ArrayList<>(faults);
    all.add(new Fault("a service is killed", this::killAndReplace));
    all.add(
        new Fault(
            "a service is killed and none replaces it for a while", this::killAndReplaceLater));
    all.add(new Fault("a service is replaced", this::replaceGracefully));
    all.add(new Fault("a third one comes and goes", this::runTemporaryService));
    all.add(new Fault("a service sleeps", this::pauseUntilTakenOver));
    List<Fault> bag = new ArrayList<>();
    long begun = System.nanoTime();
    while (System.nanoTime() - begun < time.toNanos()) {
      if (bag.isEmpty()) {
        bag.addAll(all);
        Collections.shuffle(bag, random);
      }
      Fault next = bag.removeFirst();
      countsByEvent.merge(next.name, 1, Integer::sum);
      next.action.run();
      scenario.countFaultOrRebalance();
      scenario.awaitMoreEffects(EFFECTS_BETWEEN_EVENTS);
    }
  }

  private ServiceProcessHandle randomService() {
    List<ServiceProcessHandle> services = scenario.services();
    return services.get(random.nextInt(services.size()));
  }

  private void killAndReplace() {
    scenario.kill(awaitBusyService());
    scenario.startService();
  }

  private void killAndReplaceLater() {
    scenario.kill(awaitBusyService());
    scenario.awaitMoreEffects(EFFECTS_BETWEEN_EVENTS);
    scenario.startService();
  }

  /** A service that is handling messages, preferably the randomly selected one. */
  private ServiceProcessHandle awaitBusyService() {
    ServiceProcessHandle drawn = randomService();
    scenario.await(
        "a service in mid-work", () -> scenario.services().stream().anyMatch(each -> isBusy(each)));
    return isBusy(drawn)
        ? drawn
        : scenario.services().stream().filter(this::isBusy).findFirst().orElse(drawn);
  }

  private boolean isBusy(ServiceProcessHandle service) {
    return !scenario.effectTracker().idsInProgress(service.name()).isEmpty();
  }

  private void replaceGracefully() {
    scenario.stopGracefully(randomService());
    scenario.startService();
  }

  private void runTemporaryService() {
    ServiceProcessHandle visitor = scenario.startService();
    scenario.awaitMoreEffects(EFFECTS_BETWEEN_EVENTS);
    scenario.stopGracefully(visitor);
  }

  /** Pauses a busy service until other services have begun the messages that it holds. */
  private void pauseUntilTakenOver() {
    ServiceProcessHandle sleeper = awaitBusyService();
    Set<String> held = scenario.pauseWhileHandling(sleeper, 0);
    scenario.await("others to do " + held, () -> haveOthersTakenOver(sleeper, held));
    sleeper.jvm().resume();
  }

  private boolean haveOthersTakenOver(ServiceProcessHandle pausedService, Set<String> messageIds) {
    return messageIds.stream()
        .allMatch(id ->
            scenario.services().stream()
                .filter(each -> !each.equals(pausedService))
                .anyMatch(each -> scenario.effectTracker().startedIds(each.name()).contains(id)));
  }

  /** The number of events of each kind, for the test's output. */
  @Override
  public String toString() {
    return countsByEvent.toString();
  }
}
