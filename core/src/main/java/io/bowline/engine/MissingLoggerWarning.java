// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.ILoggerFactory;
import org.slf4j.helpers.NOPLoggerFactory;

/** Warns once, through the JVM's own log, that there is no SLF4J provider. */
public final class MissingLoggerWarning {
  private static final AtomicBoolean WARNED = new AtomicBoolean();

  private MissingLoggerWarning() {}

  public static void warnOnceIfNoProvider(ILoggerFactory factory) {
    if (factory instanceof NOPLoggerFactory && !WARNED.getAndSet(true)) {
      System.getLogger("io.bowline")
          .log(
              System.Logger.Level.WARNING,
              "No SLF4J provider is on the class path, so lost connections, failing handlers"
                  + " and missing messages are not logged. Add one, such as"
                  + " ch.qos.logback:logback-classic.");
    }
  }
}
