// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;

/** Receives the result of a retry; the {@link LaneSend} receives that of the first attempt. */
record RetryAttemptCallback(LaneSend send, int attempt) implements SendCallback {
  @Override
  public void confirmed(Receipt receipt) {
    send.lane().attemptConfirmed(send, attempt, receipt);
  }

  @Override
  public void failed(TransportException failure) {
    send.lane().attemptFailed(send, attempt, failure);
  }

  @Override
  public boolean isInRun() {
    return send.isInRun();
  }

  @Override
  public boolean isWithdrawable() {
    return send.isWithdrawable();
  }

  @Override
  public boolean isWithdrawn() {
    return send.isWithdrawn();
  }
}
