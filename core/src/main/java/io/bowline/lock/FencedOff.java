// SPDX-License-Identifier: Apache-2.0
package io.bowline.lock;

/**
 * A write was refused, because a process with a higher fencing token has passed the fence: this one
 * has lost the lock. Nothing of the write may take effect. A retry with the same token cannot help;
 * taking the lock again can.
 */
public final class FencedOff extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates the exception, with a message that has everything that helps to find the cause. */
  public FencedOff(String message) {
    super(message);
  }
}
