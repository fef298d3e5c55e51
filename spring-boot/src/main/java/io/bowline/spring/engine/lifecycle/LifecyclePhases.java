// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import static org.springframework.context.SmartLifecycle.DEFAULT_PHASE;

/**
 * The phases of the starter's beans. Spring starts them from the top of this list to its bottom,
 * and stops them in reverse. Applications place their own beans between them, so the numbers must
 * not change.
 */
public final class LifecyclePhases {
  /**
   * The listeners are found before anything can send, since RabbitMQ stores a message only for the
   * groups that exist by then.
   */
  static final int EARLY_LISTENER_SCAN = -1025;

  /** The producer closes after the beans that may send with it, down to those of phase 0. */
  static final int PRODUCER = -1024;

  // 0: beans that implement only Lifecycle.

  /** The connection is made before the relays and the listeners, which use it. */
  static final int BROKER_CONNECTION = DEFAULT_PHASE / 2 - 1025;

  /** The relays stop after requests and jobs have ended, and so send what those have appended. */
  public static final int RELAYS = DEFAULT_PHASE / 2 - 1024;

  /** The check for late appends begins just before the relays stop. */
  static final int LATE_APPEND_CHECK = DEFAULT_PHASE / 2 - 1023;

  /** The timer is cancelled just before Spring itself stops that check and the relays. */
  static final int RELAY_CLOSE_TIMER_CANCELLATION = DEFAULT_PHASE / 2 - 1022;

  // DEFAULT_PHASE / 2: Spring's executors and schedulers, which wait for their jobs.

  /** The timer that limits the relays' wait for jobs begins after the web server has stopped. */
  static final int RELAY_CLOSE_TIMER = DEFAULT_PHASE - 4096;

  // DEFAULT_PHASE - 2048: Boot's web server.

  /** The listeners start last and stop first, so that whatever they use is there. */
  public static final int LISTENERS = DEFAULT_PHASE;

  private LifecyclePhases() {}
}
