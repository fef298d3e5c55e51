// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.machine.Machine;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.Transports;
import java.util.function.Consumer;

/**
 * An open transport with everything that producers and consumers need.
 *
 * @param transport the transport; closed by its owner
 * @param config its configuration
 * @param opened receives each producer and consumer that is opened, to close it before the
 *     transport
 * @param state the state of its connections
 * @param telemetry the registries for metrics and observations
 * @param machine clocks, random numbers and threads
 * @param retentions how long topics keep messages, as far as audits have read it
 * @param audit checks the topics that producers and consumers use
 */
public record Connected(
    Transport transport,
    TransportConfig config,
    Consumer<AutoCloseable> opened,
    BrokerState state,
    Telemetry telemetry,
    Machine machine,
    Retentions retentions,
    BackgroundAudit audit) {

  /**
   * The superclass of {@code Bowline}. Its method is protected, so that an IDE does not suggest it
   * to users.
   */
  public abstract static class Owner {
    protected abstract Connected internals();
  }

  /** The connection of a {@code Bowline}. */
  public static Connected of(Owner owner) {
    return owner.internals();
  }

  /**
   * A connection without telemetry. The state is the one that the config reports events to, or a
   * new one.
   */
  public Connected(Transport transport, TransportConfig config, Consumer<AutoCloseable> opened) {
    this(
        transport,
        config,
        opened,
        config.events() instanceof BrokerState state ? state : new BrokerState(),
        Telemetry.NONE,
        Machine.REAL,
        new Retentions(),
        BackgroundAudit.NONE);
  }

  /** A copy with these registries. */
  public Connected telemetry(Telemetry telemetry) {
    return new Connected(transport, config, opened, state, telemetry, machine, retentions, audit);
  }

  /** A copy with these clocks, random numbers and threads. */
  public Connected machine(Machine machine) {
    return new Connected(transport, config, opened, state, telemetry, machine, retentions, audit);
  }

  /** A copy with this audit. */
  public Connected audit(BackgroundAudit audit) {
    return new Connected(transport, config, opened, state, telemetry, machine, retentions, audit);
  }

  /** The kind of broker, as metrics and traces name it: {@code kafka}. */
  public String system() {
    return Transports.system(config.address());
  }

  /** Whether this is the in-memory broker, whose messages end with its process. */
  public boolean isInMemory() {
    return config.address().scheme().equals("memory");
  }
}
