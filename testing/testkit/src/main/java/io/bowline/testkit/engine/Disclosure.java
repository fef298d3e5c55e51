// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;

/** The texts that an exception prints, for tests that search them for secrets. */
public final class Disclosure {
  private Disclosure() {}

  /** The texts of an exception, its causes and its suppressed exceptions, one per line. */
  public static String of(Throwable failure) {
    StringBuilder texts = new StringBuilder();
    appendExceptionTexts(failure, texts, Collections.newSetFromMap(new IdentityHashMap<>()));
    return texts.toString();
  }

  private static void appendExceptionTexts(
      Throwable failure, StringBuilder texts, Set<Throwable> seen) {
    for (Throwable at = failure; at != null && seen.add(at); at = at.getCause()) {
      texts.append(at).append('\n');
      for (Throwable suppressed : at.getSuppressed()) {
        appendExceptionTexts(suppressed, texts, seen);
      }
    }
  }
}
