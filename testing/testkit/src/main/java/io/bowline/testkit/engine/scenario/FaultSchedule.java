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
public final class FaultSchedule {
  private static final int SOME = 30;

  private final ReceiveScenario scenario;
  private final Random random;
  private final List<Fault> faults;
  private final Map<String, Integer> happened = new TreeMap<>();

  /** A fault of the broker or the network that ends by itself. */
  public record Fault(String name, Runnable happening) {}

  public FaultSchedule(ReceiveScenario scenario, Random random, List<Fault> faults) {
    this.scenario = scenario;
    this.random = random;
    this.faults = faults;
  }

  /** Causes random events for this long. */
  public void last(Duration time) {
    scenario.start();
    scenario.start();
    scenario.awaitDone(SOME);
    List<Fault> all = new ArrayList<>(faults);
    all.add(new Fault("a service is killed", this::kill));
    all.add(new Fault("a service is killed and none replaces it for a while", this::killAndWait));
    all.add(new Fault("a service is replaced", this::replace));
    all.add(new Fault("a third one comes and goes", this::visit));
    all.add(new Fault("a service sleeps", this::sleep));
    List<Fault> bag = new ArrayList<>();
    long begun = System.nanoTime();
    while (System.nanoTime() - begun < time.toNanos()) {
      if (bag.isEmpty()) {
        bag.addAll(all);
        Collections.shuffle(bag, random);
      }
      Fault next = bag.remove(0);
      happened.merge(next.name, 1, Integer::sum);
      next.happening.run();
      scenario.disturbed();
      scenario.awaitDone(SOME);
    }
  }

  private ChildService any() {
    List<ChildService> services = scenario.services();
    return services.get(random.nextInt(services.size()));
  }

  private void kill() {
    scenario.kill(inWork());
    scenario.start();
  }

  private void killAndWait() {
    scenario.kill(inWork());
    scenario.awaitDone(SOME);
    scenario.start();
  }

  /** A service that is handling messages, preferably the randomly selected one. */
  private ChildService inWork() {
    ChildService drawn = any();
    scenario.await(
        "a service in mid-work",
        () -> scenario.services().stream().anyMatch(each -> isInWork(each)));
    return isInWork(drawn)
        ? drawn
        : scenario.services().stream().filter(this::isInWork).findFirst().orElse(drawn);
  }

  private boolean isInWork(ChildService service) {
    return !scenario.effects().inHand(service.name()).isEmpty();
  }

  private void replace() {
    scenario.leave(any());
    scenario.start();
  }

  private void visit() {
    ChildService visitor = scenario.start();
    scenario.awaitDone(SOME);
    scenario.leave(visitor);
  }

  /** Pauses a busy service until other services have begun the messages that it holds. */
  private void sleep() {
    ChildService sleeper = inWork();
    Set<String> held = scenario.freezeInMidWork(sleeper, 0);
    scenario.await("others to do " + held, () -> othersBegan(sleeper, held));
    sleeper.jvm().resume();
  }

  private boolean othersBegan(ChildService sleeper, Set<String> held) {
    return held.stream()
        .allMatch(
            id ->
                scenario.services().stream()
                    .filter(each -> !each.equals(sleeper))
                    .anyMatch(each -> scenario.effects().begun(each.name()).contains(id)));
  }

  /** The number of events of each kind, for the test's output. */
  @Override
  public String toString() {
    return happened.toString();
  }
}
