// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import io.bowline.engine.Internal;

/**
 * Checks that a name is not blank.
 *
 * @deprecated internal; the methods that take a name check it
 * @hidden
 */
@Internal
@Deprecated
public final class Names {
  private Names() {}

  public static String required(String kindOfName, String name) {
    return io.bowline.engine.Names.required(kindOfName, name);
  }
}
