// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.engine.Durations;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.message.Message;
import io.bowline.producer.SendResult;
import io.bowline.producer.engine.caller.CommitSender;
import io.bowline.producer.engine.lane.LaneSend;
import io.bowline.producer.engine.send.SendBatch;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes staged messages to a producer's lanes. Thread-safe. */
record StagedMessageSender(
    SendFactory factory, SendSubmitter submitter, SteadyClock clock, Duration maxBlock)
    implements CommitSender {
  private static final Logger log = LoggerFactory.getLogger(StagedMessageSender.class);

  /** What is not confirmed in time is given up, so that no retry follows the rollback. */
  @Override
  public List<SendResult> sendAndAwait(List<Message> messages, Duration timeout) {
    long startNanos = clock.nanos();
    SendBatch batch = new SendBatch(messages.size());
    List<LaneSend> sends = factory.create(messages, batch, startNanos);
    long blockNanosUsedUp = maxBlock.minus(Durations.min(maxBlock, timeout)).toNanos();
    submitter.admitIfAllTopicsExist(sends, startNanos - blockNanosUsedUp);
    try {
      batch.result().get(timeout.toNanos() - (clock.nanos() - startNanos), TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException unconfirmed) {
      log.debug("A commit has not got all its confirms", unconfirmed);
    }
    for (LaneSend send : sends.reversed()) {
      if (send.unresolved) {
        submitter.abandonSend(send, "the commit of its transaction could not wait any longer");
      }
    }
    return sends.stream().map(LaneSend::result).toList();
  }
}
