// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.features;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class FencedLockIT {
  @Test
  void aHolderPausedPastItsLeaseIsFencedOff() throws Exception {
    assertTrue(FencedLock.run(null));
  }
}
