// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

/** The membership of a subscription in a group, until it leaves or is removed. */
final class MemoryGroupMember {
  final MemoryConsumerGroup group;
  final MemoryTransport transport;
  private final long leaseNanos;
  private long leaseEndNanos;
  boolean removed;

  MemoryGroupMember(MemoryConsumerGroup group, MemoryTransport transport, long leaseNanos) {
    this.group = group;
    this.transport = transport;
    this.leaseNanos = leaseNanos;
    renewLease();
  }

  void renewLease() {
    leaseEndNanos = System.nanoTime() + leaseNanos;
  }

  boolean isExpired() {
    return leaseEndNanos - System.nanoTime() < 0;
  }
}
