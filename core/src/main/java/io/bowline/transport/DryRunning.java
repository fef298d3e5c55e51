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
   * @throws TransportException REFUSED if reading could make the broker drop messages, as under a
   *     delivery limit. The caller then closes the subscription without a poll
   */
  void beginDryRun();
}
