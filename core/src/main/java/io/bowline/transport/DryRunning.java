// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

/**
 * A {@linkplain Subscription#capability capability} of a subscription that can change something at
 * the broker merely by reading. Confined to the polling thread.
 */
public interface DryRunning {
  /**
   * Announces, before the first poll, that this member will settle nothing. It should then leave
   * the group's position as it is, also after a loss.
   *
   * @throws TransportException REFUSED if reading is known to make the broker drop messages, as
   *     under a low delivery limit. The caller then closes the subscription without a poll
   */
  void beginDryRun();

  /**
   * Whether the broker may drop messages that this member fetches and does not settle, as under a
   * delivery limit that is low or unknown. Such a member fetches nothing before its first poll. A
   * reader of dead letters then writes each one back, instead of returning it.
   */
  default boolean mayDropUnsettled() {
    return false;
  }
}
