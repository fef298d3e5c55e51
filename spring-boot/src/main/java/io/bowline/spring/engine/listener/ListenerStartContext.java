// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.engine.InheritedThreadContext;
import io.bowline.spring.engine.access.TestContextStoreIsolation;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What the consumers of listeners share with their application, whenever they start. Thread-safe.
 */
public final class ListenerStartContext {
  final TestContextStoreIsolation testStores;

  /** Whether a test has imported the tester, which must not wait for the end of an outage. */
  final boolean hasTester;

  /** All listeners, running or not. */
  final Set<ListenerSettings.AnnotationValues> declaredListeners = ConcurrentHashMap.newKeySet();

  /** Whether the service has an outbox, a sent log, or a listener with a store. */
  volatile boolean usesStores;

  private @Nullable InheritedThreadContext threadContext;

  public ListenerStartContext(
      TestContextStoreIsolation testStores, boolean hasOutboxOrSentLog, boolean hasTester) {
    this.hasTester = hasTester;
    this.usesStores = hasOutboxOrSentLog;
    this.testStores = testStores;
  }

  boolean hasGroup(String group, String topic) {
    return declaredListeners.stream()
        .anyMatch(one -> one.group().equals(group) && one.topics().includes(topic));
  }

  /**
   * Returns the context of the thread that called this first, which starts the application. A
   * listener that an operator starts later must not inherit that operator's login.
   */
  public synchronized InheritedThreadContext captureThreadContextOnce() {
    if (threadContext == null) {
      threadContext = new InheritedThreadContext();
    }
    return threadContext;
  }
}
