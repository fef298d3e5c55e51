// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

/** The dedupe store failed, so the message cannot continue. */
public final class DedupeFailed extends Deferral {
  private static final long serialVersionUID = 1;

  private DedupeFailed(String message, Throwable cause) {
    super(message + ": " + cause, cause);
  }

  /** The message could not be claimed, so its handler was not called. */
  public static DedupeFailed claimFailure(Throwable cause) {
    return new DedupeFailed("The dedupe store did not claim the message", cause);
  }

  /** The message was processed, but that is not recorded, so it is not acknowledged. */
  public static DedupeFailed completionFailure(Throwable cause) {
    return new DedupeFailed(
        "The message was processed, but the dedupe store did not record that", cause);
  }

  @Override
  public String failedStoreName() {
    return "the dedupe store";
  }
}
