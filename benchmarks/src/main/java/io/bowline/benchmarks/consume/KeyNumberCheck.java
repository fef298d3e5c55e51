// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.HashMap;
import java.util.Map;

/**
 * The hand-written detection of lost messages. It reads Bowline's stamp, since all contestants
 * consume the same topic. Not thread-safe.
 */
final class KeyNumberCheck {
  private static final String NUMBER_FIELD = ";k=";

  private final Map<String, LastNumber> byKey = new HashMap<>();

  private static final class LastNumber {
    long value;
  }

  /** Records a message of a topic that is read from its start. A duplicate is no gap. */
  void requireNoGap(String key, byte[] stamp) {
    String fields = new String(stamp, ISO_8859_1);
    int start = fields.indexOf(NUMBER_FIELD) + NUMBER_FIELD.length();
    long number = Long.parseLong(fields, start, fields.indexOf(';', start), 10);
    LastNumber last = byKey.computeIfAbsent(key, _ -> new LastNumber());
    if (number > last.value + 1) {
      throw new IllegalStateException("Key " + key + " has " + number + " after " + last.value);
    }
    last.value = Math.max(last.value, number);
  }
}
