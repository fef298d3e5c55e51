// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.producer.ReliableProducer;
import io.bowline.transport.Transport;
import java.util.function.UnaryOperator;

/**
 * Runs real producers and consumers in virtual time, with a simulated broker that loses confirms,
 * stores messages twice or late, revokes lanes and restarts, while processes crash at any step.
 * Everything depends on one seed: the same seed repeats the same events, as long as the code is the
 * same. Immutable.
 *
 * <p>Some simulations continue with a key that fails for long, or with a burst to a slow broker.
 * The producers and members of that part are not wrapped.
 *
 * <p>Time, randomness, the broker, the network and the order of threads are simulated. Threads
 * switch only when they wait, end or start: races between these points and the visibility of memory
 * are not tested.
 *
 * @param seed the random seed
 * @param flaw the deliberate fault of the broker
 * @param producers wraps each producer
 * @param members wraps the transport of each member of the group
 */
record Simulation(
    long seed,
    BrokerFlaw flaw,
    UnaryOperator<ReliableProducer> producers,
    UnaryOperator<Transport> members) {

  /** A simulation with this seed and a correct broker. */
  public static Simulation of(long seed) {
    return new Simulation(
        seed, BrokerFlaw.NONE, UnaryOperator.identity(), UnaryOperator.identity());
  }

  /** A copy of this simulation with a faulty broker. */
  public Simulation flaw(BrokerFlaw flaw) {
    return new Simulation(seed, flaw, producers, members);
  }

  /** A copy of this simulation with a wrapper for each producer. */
  public Simulation producers(UnaryOperator<ReliableProducer> around) {
    return new Simulation(seed, flaw, around, members);
  }

  /** A copy of this simulation with a wrapper for each member's transport. */
  public Simulation members(UnaryOperator<Transport> around) {
    return new Simulation(seed, flaw, producers, around);
  }

  /**
   * Runs the simulation: some seconds of virtual time, in some milliseconds.
   *
   * @throws IllegalStateException if the simulation itself fails, with its seed
   */
  public SimulationResult run() {
    try {
      return new SimulatedSystem(this).run();
    } catch (RuntimeException | Error failure) {
      throw new IllegalStateException("The simulation of seed " + seed + " ended early", failure);
    }
  }
}
