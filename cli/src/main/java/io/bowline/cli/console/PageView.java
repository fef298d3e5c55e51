// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A page before it is rendered.
 *
 * @param template its name, without the extension
 * @param title the heading
 * @param model the values of the template
 */
record PageView(String template, String title, Map<String, Object> model) {

  /**
   * Creates the values of a template from alternating names and values. Null becomes the empty
   * text, which templates treat as false.
   */
  static Map<String, Object> model(@Nullable Object... namesAndValues) {
    Map<String, Object> model = new HashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      model.put(
          String.valueOf(namesAndValues[i]), Objects.requireNonNullElse(namesAndValues[i + 1], ""));
    }
    return model;
  }
}
