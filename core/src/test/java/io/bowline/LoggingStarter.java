// SPDX-License-Identifier: Apache-2.0
package io.bowline;

import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;
import org.slf4j.LoggerFactory;

/**
 * Starts SLF4J before the test classes run in parallel. While one thread starts it, the others get
 * substitute loggers, to which a test cannot attach an appender.
 */
public final class LoggingStarter implements LauncherSessionListener {
  @Override
  public void launcherSessionOpened(LauncherSession session) {
    var _ = LoggerFactory.getILoggerFactory();
  }
}
