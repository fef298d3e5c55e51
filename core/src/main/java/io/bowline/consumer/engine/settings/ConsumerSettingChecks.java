// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settings;

import io.bowline.engine.Names;
import java.time.Duration;

/** Checks the values of settings. */
public final class ConsumerSettingChecks {

  private ConsumerSettingChecks() {}

  public static int requirePositive(String settingName, int value) {
    return (int) requirePositive(settingName, (long) value);
  }

  public static long requirePositive(String settingName, long value) {
    if (value < 1) {
      throw new IllegalArgumentException(
          "A " + settingName + " is at least 1, but it was " + value);
    }
    return value;
  }

  public static Duration requirePositive(String settingName, Duration value) {
    if (value.isNegative() || value.isZero()) {
      throw new IllegalArgumentException(settingName + " is above 0, but it was " + value);
    }
    return value;
  }

  public static Duration requireNotNegative(String settingName, Duration value) {
    if (value.isNegative()) {
      throw new IllegalArgumentException(settingName + " is at least 0, but it was " + value);
    }
    return value;
  }

  /** Checks that a dead-letter or parking topic differs from the consumed topic. */
  public static String requireOtherTopic(
      String settingName, String consumedTopic, String targetTopic) {
    if (Names.required(settingName, targetTopic).equals(consumedTopic)) {
      throw new IllegalArgumentException(
          "The %s of %s cannot be %s itself: what goes there would come back"
              .formatted(settingName, consumedTopic, consumedTopic));
    }
    return targetTopic;
  }
}
