// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ChannelContinuationTimeoutException;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.Threads;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.ConnectionWithSocket;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.connect.ReconnectingConnection;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether some queues may be consumed on the common connection. RabbitMQ closes the whole
 * connection if a consumed queue has no leader, which ends all other consumers on it. After that
 * has happened, the queues are tested in the background on a separate connection until they work.
 * Confined to the polling thread, except for the tests.
 */
final class QueueAvailabilityProbe {
  private static final Logger log = LoggerFactory.getLogger(QueueAvailabilityProbe.class);
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);

  private final ReconnectingConnection consumingConnection;
  private final List<String> queues;
  private final Runnable onQueuesConsumable;
  private @Nullable ProbeTask runningProbe;

  /**
   * Assumes that the queues work until {@link #startIfConnectionEnded} is called.
   *
   * @param onQueuesConsumable called by any thread
   */
  QueueAvailabilityProbe(
      ReconnectingConnection consumingConnection,
      List<String> queues,
      Runnable onQueuesConsumable) {
    this.consumingConnection = consumingConnection;
    this.queues = List.copyOf(queues);
    this.onQueuesConsumable = onQueuesConsumable;
  }

  /** Whether the queues may be consumed now. */
  boolean canConsume() {
    if (runningProbe != null && runningProbe.passed) {
      runningProbe = null;
    }
    return runningProbe == null;
  }

  /**
   * Starts a test if consuming failed in a way that may have closed the connection.
   *
   * @return whether it did
   */
  boolean startIfConnectionEnded(Exception failure) {
    if (!endsConnection(failure)) {
      return false;
    }
    if (runningProbe == null) {
      log.warn(
          "Consuming {} failed, and RabbitMQ closed the connection for it: {}. They are tried on"
              + " another connection every {} s; see that they have a leader (rabbitmq-queues"
              + " quorum_status)",
          queues,
          RabbitErrorClassifier.describe(failure),
          PROBE_INTERVAL.toSeconds());
      runningProbe = new ProbeTask();
      Threads.runInBackground("bowline-rabbitmq-trial", runningProbe);
    }
    return true;
  }

  /**
   * Whether a failure to consume makes RabbitMQ close the connection: an internal error, or a
   * timeout, after which that error still arrives.
   */
  private static boolean endsConnection(Exception failure) {
    return RabbitErrorClassifier.replyCode(failure).orElse(0) == AMQP.INTERNAL_ERROR
        || failure instanceof ChannelContinuationTimeoutException;
  }

  /** Stops probing the queues in the background. */
  void close() {
    if (runningProbe != null) {
      runningProbe.closed.countDown();
    }
  }

  private final class ProbeTask implements Runnable {
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile boolean passed;

    @Override
    public void run() {
      try {
        while (!closed.await(PROBE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
          if (tryConsumeQueues()) {
            passed = true;
            onQueuesConsumable.run();
            return;
          }
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }

    private boolean tryConsumeQueues() {
      try {
        ConnectionWithSocket own = consumingConnection.openExtraConnection("trying queues");
        try {
          Channel channel = AmqpChannels.open(own.connection());
          channel.basicQos(1);
          for (String queue : queues) {
            channel.basicConsume(queue, false, (_, _) -> {}, _ -> {});
          }
          return true;
        } finally {
          consumingConnection.closeExtraConnection(own);
        }
      } catch (IOException | ShutdownSignalException | TransportException e) {
        log.debug("Queues {} cannot be consumed yet", queues, e);
        return false;
      }
    }
  }
}
