// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

/**
 * Finds the listeners before the relay or the web server can send, if the service creates their
 * groups: RabbitMQ stores a message only for the groups that exist by then.
 */
public final class EarlyListenerScan extends PhasedLifecycle {
  private final ServiceTopicCreator topics;
  private final Runnable scan;

  public EarlyListenerScan(ServiceTopicCreator topics, Runnable scan) {
    super(LifecyclePhases.EARLY_LISTENER_SCAN);
    this.topics = topics;
    this.scan = scan;
  }

  @Override
  void onStart() {
    if (topics.createsTopicsOnAnyBroker()) {
      scan.run();
    }
  }
}
