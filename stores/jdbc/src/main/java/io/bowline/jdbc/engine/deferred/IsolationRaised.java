// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

/**
 * Ends an inbox's transaction in which the handler's code has asked for a stricter isolation level.
 * If the manager throws it, the inbox repeats the transaction, which uses no attempt.
 */
public final class IsolationRaised extends RuntimeException {
  private static final long serialVersionUID = 1;

  public IsolationRaised() {
    super("The inbox repeats its transaction at the isolation level that a called method asks for");
  }
}
