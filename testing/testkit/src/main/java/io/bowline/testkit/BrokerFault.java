// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.faults.FaultProxy;
import java.util.Optional;

/** A fault of a broker or of the network, which can be started and ended. */
public interface BrokerFault {

  /** Starts the fault. */
  void strike();

  /** Ends the fault, and returns once the broker is reachable again. */
  void heal();

  /** Creates a fault from an action that starts it and an action that ends it. */
  static BrokerFault of(Runnable strike, Runnable heal) {
    return new BrokerFault() {
      @Override
      public void strike() {
        strike.run();
      }

      @Override
      public void heal() {
        heal.run();
      }
    };
  }

  /** The fault of this kind, if the fixture's broker or proxy can cause it. */
  static Optional<BrokerFault> of(FaultKind kind, BrokerFixture fixture) {
    return switch (kind) {
      case KILLED -> ifBreakable(fixture, of(fixture::kill, fixture::start));
      case PAUSED -> ifBreakable(fixture, of(fixture::pause, fixture::resume));
      default -> fixture.proxied().map(way -> of(kind, way.proxy()));
    };
  }

  private static Optional<BrokerFault> ifBreakable(BrokerFixture fixture, BrokerFault fault) {
    return fixture.breakable() ? Optional.of(fault) : Optional.empty();
  }

  private static BrokerFault of(FaultKind kind, FaultProxy proxy) {
    return switch (kind) {
      case CUT -> of(proxy::cutAll, () -> {});
      case CUT_BEFORE_ANSWER -> of(proxy::dropAnswers, proxy::cutAfterRequests);
      case HALF_OPEN -> of(proxy::freezePresent, proxy::cutFrozen);
      case SILENT -> of(proxy::freeze, proxy::thaw);
      case UNREACHABLE ->
          of(
              () -> {
                proxy.refuseConnections();
                proxy.cutAll();
              },
              proxy::acceptConnections);
      default -> throw new IllegalArgumentException(kind + " is no fault of a proxy");
    };
  }
}
