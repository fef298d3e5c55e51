// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import io.bowline.jdbc.TestDatabases;

/** Appends that the commit numbers, in H2. */
final class DeferredAppendsTest extends DeferredAppending {
  DeferredAppendsTest() {
    super(TestDatabases.h2());
  }
}
