// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import java.util.UUID;
import java.util.regex.Pattern;

/** The names of outboxes that exist only for one test context. */
public final class TestOutboxNames {
  private static final Pattern NAME = Pattern.compile(".*-test-[0-9a-f]{8}");

  private TestOutboxNames() {}

  /** A name that begins like the configured one, and fits the limit of 64 characters. */
  public static String of(String configuredName, UUID context) {
    return "%.50s-test-%.8s".formatted(configuredName, context);
  }

  public static boolean matches(String outbox) {
    return NAME.matcher(outbox).matches();
  }
}
