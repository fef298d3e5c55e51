// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Consumer;
import com.rabbitmq.client.impl.ForgivingExceptionHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs exceptions that the client would print. A callback that threw may have lost a confirm, so
 * its channel is closed, and its sends in flight are UNKNOWN.
 */
final class LoggingExceptions extends ForgivingExceptionHandler {
  private static final Logger log = LoggerFactory.getLogger(LoggingExceptions.class);

  @Override
  public void handleUnexpectedConnectionDriverException(Connection connection, Throwable seen) {
    log.debug("Connection {} failed", connection.getClientProvidedName(), seen);
  }

  @Override
  public void handleReturnListenerException(Channel channel, Throwable seen) {
    logAndCloseChannel(channel, "return", seen);
  }

  @Override
  public void handleConfirmListenerException(Channel channel, Throwable seen) {
    logAndCloseChannel(channel, "confirm", seen);
  }

  @Override
  public void handleBlockedListenerException(Connection connection, Throwable seen) {
    log.warn("A listener for blocked connections failed", seen);
  }

  @Override
  public void handleConsumerException(
      Channel channel, Throwable seen, Consumer consumer, String tag, String method) {
    logAndCloseChannel(channel, method, seen);
  }

  private static void logAndCloseChannel(Channel channel, String callback, Throwable seen) {
    log.error("The {} callback of a channel failed; closing the channel", callback, seen);
    // The channel is closed on another thread: closing waits for an answer that this thread has
    // to read.
    Channels.abortInBackground(channel);
  }
}
