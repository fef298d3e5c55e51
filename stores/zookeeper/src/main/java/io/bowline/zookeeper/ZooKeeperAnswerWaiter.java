// SPDX-License-Identifier: Apache-2.0
package io.bowline.zookeeper;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.api.BackgroundCallback;
import org.apache.curator.framework.api.CuratorEvent;
import org.apache.zookeeper.KeeperException.Code;

/**
 * Waits for the answer to one request to ZooKeeper, with a time limit: Curator itself may retry for
 * minutes. Thread-safe.
 */
final class ZooKeeperAnswerWaiter implements BackgroundCallback {
  private final String operation;
  private final Consumer<Code> lateAnswerHandler;
  private final CompletableFuture<CuratorEvent> answerFuture = new CompletableFuture<>();

  /** A request that Curator sends in the background. */
  interface BackgroundRequest {
    void send(BackgroundCallback callback) throws Exception;
  }

  /**
   * Prepares to wait for the answer to one request.
   *
   * @param operation the operation, for error messages: {@code "Taking the lock of u1"}
   * @param lateAnswerHandler receives, on Curator's thread, an answer that arrives after the time
   *     limit
   */
  ZooKeeperAnswerWaiter(String operation, Consumer<Code> lateAnswerHandler) {
    this.operation = operation;
    this.lateAnswerHandler = lateAnswerHandler;
  }

  @Override
  public void processResult(CuratorFramework client, CuratorEvent event) {
    if (!answerFuture.complete(event)) {
      lateAnswerHandler.accept(resultCodeOf(event));
    }
  }

  static Code resultCodeOf(CuratorEvent event) {
    Code code = Code.get(event.getResultCode());
    return code == null ? Code.SYSTEMERROR : code;
  }

  /**
   * Sends the request and waits for any answer.
   *
   * @throws ZooKeeperStoreException if none arrives in time
   */
  CuratorEvent sendAndAwait(BackgroundRequest request, Duration timeout) {
    try {
      request.send(this);
      return answerFuture.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException _) {
      return failUnlessAnswered(
          "no answer within " + timeout.toMillis() + " ms, so it may have succeeded");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return failUnlessAnswered("interrupted while waiting for the answer");
    } catch (ExecutionException e) {
      throw new ZooKeeperStoreException(operation + " in ZooKeeper failed: " + e.getCause(), e);
    } catch (Exception e) {
      throw new ZooKeeperStoreException(operation + " in ZooKeeper failed: " + e.getMessage(), e);
    }
  }

  /** Gives up the wait by throwing, unless the answer has arrived at the last moment. */
  private CuratorEvent failUnlessAnswered(String reason) {
    ZooKeeperStoreException failure = operationFailure(reason);
    if (answerFuture.completeExceptionally(failure)) {
      throw failure;
    }
    return answerFuture.join();
  }

  private ZooKeeperStoreException operationFailure(String reason) {
    return new ZooKeeperStoreException(operation + " in ZooKeeper failed: " + reason, null);
  }

  /** The exception for an unexpected answer. */
  ZooKeeperStoreException unexpectedAnswerError(CuratorEvent event) {
    Code code = resultCodeOf(event);
    String advice =
        switch (code) {
          case CONNECTIONLOSS, OPERATIONTIMEOUT -> ", so it may have succeeded";
          case NONODE -> ": is the chroot of the connect string there?";
          case NOAUTH -> ": may this client create, write and delete there?";
          case UNIMPLEMENTED -> ": it takes a server of 3.5.3 or later";
          default -> "";
        };
    return operationFailure(code + advice);
  }
}
