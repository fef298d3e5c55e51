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
final class Answer implements BackgroundCallback {
  private final String what;
  private final Consumer<Code> unheard;
  private final CompletableFuture<CuratorEvent> event = new CompletableFuture<>();

  /** A request that Curator sends in the background. */
  interface Question {
    void ask(BackgroundCallback answer) throws Exception;
  }

  /**
   * Prepares to wait for the answer to one request.
   *
   * @param what the operation, for error messages: {@code "Taking the lock of u1"}
   * @param unheard receives, on Curator's thread, an answer that arrives after the time limit
   */
  Answer(String what, Consumer<Code> unheard) {
    this.what = what;
    this.unheard = unheard;
  }

  @Override
  public void processResult(CuratorFramework client, CuratorEvent answered) {
    if (!event.complete(answered)) {
      unheard.accept(code(answered));
    }
  }

  static Code code(CuratorEvent answered) {
    Code code = Code.get(answered.getResultCode());
    return code == null ? Code.SYSTEMERROR : code;
  }

  /**
   * Sends the request and waits for any answer.
   *
   * @throws ZooKeeperStoreException if none arrives in time
   */
  CuratorEvent to(Question question, Duration within) {
    try {
      question.ask(this);
      return event.get(within.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException late) {
      return orGivenUp("no answer within " + within.toMillis() + " ms, so it may have succeeded");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return orGivenUp("interrupted while waiting for the answer");
    } catch (ExecutionException e) {
      throw new ZooKeeperStoreException(what + " in ZooKeeper failed: " + e.getCause(), e);
    } catch (Exception e) {
      throw new ZooKeeperStoreException(what + " in ZooKeeper failed: " + e.getMessage(), e);
    }
  }

  /** Gives up the wait by throwing, unless the answer has arrived at the last moment. */
  private CuratorEvent orGivenUp(String why) {
    ZooKeeperStoreException failure = failure(why);
    if (event.completeExceptionally(failure)) {
      throw failure;
    }
    return event.join();
  }

  private ZooKeeperStoreException failure(String why) {
    return new ZooKeeperStoreException(what + " in ZooKeeper failed: " + why, null);
  }

  /** The exception for an unexpected answer. */
  ZooKeeperStoreException refusal(CuratorEvent answered) {
    Code code = code(answered);
    String advice =
        switch (code) {
          case CONNECTIONLOSS, OPERATIONTIMEOUT -> ", so it may have succeeded";
          case NONODE -> ": is the chroot of the connect string there?";
          case NOAUTH -> ": may this client create, write and delete there?";
          case UNIMPLEMENTED -> ": it takes a server of 3.5.3 or later";
          default -> "";
        };
    return failure(code + advice);
  }
}
