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
final class LoggingExceptionHandler extends ForgivingExceptionHandler {
  private static final Logger log = LoggerFactory.getLogger(LoggingExceptionHandler.class);

  @Override
  public void handleUnexpectedConnectionDriverException(Connection connection, Throwable failure) {
    log.debug("Connection {} failed", connection.getClientProvidedName(), failure);
  }

  @Override
  public void handleReturnListenerException(Channel channel, Throwable failure) {
    logAndCloseChannel(channel, "return", failure);
  }

  @Override
  public void handleConfirmListenerException(Channel channel, Throwable failure) {
    logAndCloseChannel(channel, "confirm", failure);
  }

  @Override
  public void handleBlockedListenerException(Connection connection, Throwable failure) {
    log.warn("A listener for blocked connections failed", failure);
  }

  @Override
  public void handleConsumerException(
      Channel channel, Throwable failure, Consumer consumer, String tag, String method) {
    logAndCloseChannel(channel, method, failure);
  }

  private static void logAndCloseChannel(Channel channel, String callback, Throwable failure) {
    log.error("The {} callback of a channel failed; closing the channel", callback, failure);
    // The channel is closed on another thread: closing waits for an answer that this thread has
    // to read.
    AmqpChannels.abortInBackground(channel);
  }
}
