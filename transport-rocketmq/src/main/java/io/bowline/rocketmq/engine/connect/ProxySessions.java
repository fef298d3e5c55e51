// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import apache.rocketmq.v2.Code;
import apache.rocketmq.v2.HeartbeatRequest;
import apache.rocketmq.v2.MessagingServiceGrpc;
import apache.rocketmq.v2.NotifyClientTerminationRequest;
import apache.rocketmq.v2.Settings;
import apache.rocketmq.v2.TelemetryCommand;
import apache.rocketmq.v2.ThreadStackTrace;
import apache.rocketmq.v2.VerifyMessageResult;
import io.bowline.rocketmq.engine.connect.ProxyConnections.Connection;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.rocketmq.shaded.io.grpc.CallOptions;
import org.apache.rocketmq.shaded.io.grpc.ClientCall;
import org.apache.rocketmq.shaded.io.grpc.Metadata;
import org.apache.rocketmq.shaded.io.grpc.Status;

/**
 * Keeps a producer or a consumer registered at the proxies that it uses. A proxy learns a client's
 * settings from a stream, and forgets them when it restarts or misses the heartbeats. Thread-safe.
 */
public final class ProxySessions {
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(10);
  private static final Duration UNREGISTER_TIMEOUT = Duration.ofSeconds(1);

  private final ProxyRpcClient calls;
  private final RocketExecutors workers;
  private final Settings clientSettings;
  private final Duration requestTimeout;
  private final Map<ProxyAddress, Session> sessions = new HashMap<>();
  private boolean closed;

  /**
   * A session is opened when its proxy is first used.
   *
   * @param requestTimeout how long a proxy may take to answer
   */
  public ProxySessions(
      ProxyRpcClient calls,
      RocketExecutors workers,
      Settings clientSettings,
      Duration requestTimeout) {
    this.calls = calls;
    this.workers = workers;
    this.clientSettings = clientSettings;
    this.requestTimeout = requestTimeout;
  }

  /** Completes with the proxy's settings once it knows this client; at once if it does. */
  public CompletableFuture<Settings> ensureRegistered(ProxyAddress proxy) {
    try {
      return getOrOpenSession(proxy).registered;
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Passes on the failure of a registration only if the proxy was not reached. */
  public static CompletableFuture<Settings> ignoreRefusal(Throwable failure) {
    return RocketErrorClassifier.isUnavailable(failure)
            || RocketErrorClassifier.isDeadlineExceeded(failure)
            || RocketErrorClassifier.unwrap(failure) instanceof TransportException
        ? CompletableFuture.failedFuture(failure)
        : CompletableFuture.completedFuture(Settings.getDefaultInstance());
  }

  private synchronized Session getOrOpenSession(ProxyAddress proxy) {
    if (closed) {
      throw new TransportException(Verdict.REFUSED, "This client of " + proxy + " is closed");
    }
    Connection connection = calls.connectionTo(proxy);
    Session session = sessions.get(proxy);
    if (session == null || session.connection != connection) {
      endSession(proxy);
      session = new Session(proxy, connection);
      session.open();
      sessions.put(proxy, session);
    }
    return session;
  }

  /** The proxy no longer knows this client, so its next use registers it again. */
  public synchronized void endSession(ProxyAddress proxy) {
    Session session = sessions.get(proxy);
    if (session != null) {
      session.end();
    }
  }

  /** Unregisters the client. The result completes within a second, and never fails. */
  public synchronized CompletableFuture<Void> close() {
    closed = true;
    return CompletableFuture.allOf(
        List.copyOf(sessions.values()).stream()
            .map(Session::endAndUnregister)
            .toArray(CompletableFuture<?>[]::new));
  }

  /**
   * This client's registration at one proxy, with its telemetry stream and heartbeats. The stream
   * is not thread-safe, so it is used under the lock of {@code ProxySessions}.
   */
  private final class Session extends ClientCall.Listener<TelemetryCommand> {
    private final ProxyAddress proxy;
    private final Connection connection;
    private final ClientCall<TelemetryCommand, TelemetryCommand> stream;
    private final CompletableFuture<Settings> registered = new CompletableFuture<>();
    private volatile boolean ended;

    Session(ProxyAddress proxy, Connection connection) {
      this.proxy = proxy;
      this.connection = connection;
      stream =
          connection.channel.newCall(
              MessagingServiceGrpc.getTelemetryMethod(), CallOptions.DEFAULT);
    }

    void open() {
      long askedAt = System.nanoTime();
      stream.start(this, calls.signedHeaders());
      stream.request(Integer.MAX_VALUE);
      sendCommand(TelemetryCommand.newBuilder().setSettings(clientSettings));
      var _ =
          registered
              .copy()
              .orTimeout(requestTimeout.toNanos(), TimeUnit.NANOSECONDS)
              .whenCompleteAsync(
                  (_, failure) -> {
                    if (failure == null) {
                      workers.runAfter(HEARTBEAT_INTERVAL, this::sendHeartbeat);
                    } else if (failure instanceof TimeoutException) {
                      connection.onRequestUnanswered(askedAt);
                      failSession(
                          Status.DEADLINE_EXCEEDED.withDescription(
                              "the proxy at "
                                  + proxy.hostsAndPorts()
                                  + " did not register the client"));
                    }
                  },
                  workers.callbackExecutor);
    }

    @Override
    public void onMessage(TelemetryCommand command) {
      connection.onAnswered();
      if (command.hasSettings()) {
        registered.complete(command.getSettings());
      } else if (command.hasReconnectEndpointsCommand()) {
        connection.markForReplacement();
      } else if (command.hasPrintThreadStackTraceCommand()) {
        String nonce = command.getPrintThreadStackTraceCommand().getNonce();
        replyNotImplemented(
            TelemetryCommand.newBuilder()
                .setThreadStackTrace(ThreadStackTrace.newBuilder().setNonce(nonce)));
      } else if (command.hasVerifyMessageCommand()) {
        String nonce = command.getVerifyMessageCommand().getNonce();
        replyNotImplemented(
            TelemetryCommand.newBuilder()
                .setVerifyMessageResult(VerifyMessageResult.newBuilder().setNonce(nonce)));
      } else if (command.hasStatus() && command.getStatus().getCode() != Code.OK) {
        failSession(Status.FAILED_PRECONDITION.withDescription(command.getStatus().getMessage()));
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (status.getCode() == Status.Code.UNAVAILABLE) {
        connection.markForReplacement();
      }
      failSession(
          status.isOk()
              ? Status.ABORTED.withDescription("the proxy ended the session")
              : calls.explain(status, proxy));
    }

    private void replyNotImplemented(TelemetryCommand.Builder reply) {
      reply.getStatusBuilder().setCode(Code.NOT_IMPLEMENTED);
      sendCommand(reply);
    }

    private void sendCommand(TelemetryCommand.Builder command) {
      synchronized (ProxySessions.this) {
        if (!ended) {
          stream.sendMessage(command.build());
        }
      }
    }

    private void sendHeartbeat() {
      if (ended || !connection.isUsable()) {
        end();
        return;
      }
      HeartbeatRequest.Builder request =
          HeartbeatRequest.newBuilder().setClientType(clientSettings.getClientType());
      if (clientSettings.hasSubscription()) {
        request.setGroup(clientSettings.getSubscription().getGroup());
      }
      var _ =
          calls
              .call(proxy, ProxyRpcMethod.HEARTBEAT, request.build(), requestTimeout)
              .whenComplete((_, failure) -> {
                if (failure != null && RocketErrorClassifier.isClientUnknownToProxy(failure)) {
                  end();
                }
              });
      workers.runAfter(HEARTBEAT_INTERVAL, this::sendHeartbeat);
    }

    CompletableFuture<?> endAndUnregister() {
      end();
      var request = NotifyClientTerminationRequest.newBuilder();
      if (clientSettings.hasSubscription()) {
        request.setGroup(clientSettings.getSubscription().getGroup());
      }
      return calls
          .call(
              proxy, ProxyRpcMethod.NOTIFY_CLIENT_TERMINATION, request.build(), UNREGISTER_TIMEOUT)
          .exceptionally(_ -> List.of());
    }

    private void failSession(Status status) {
      end();
      registered.completeExceptionally(status.asRuntimeException());
    }

    /**
     * Ends the session. Its stream is cancelled only after the proxy has had time to end it, since
     * a proxy logs a cancelled stream as an error.
     */
    void end() {
      synchronized (ProxySessions.this) {
        if (!ended) {
          ended = true;
          sessions.remove(proxy, this);
          stream.halfClose();
          workers.runAfter(UNREGISTER_TIMEOUT, () -> stream.cancel("the session has ended", null));
        }
      }
    }
  }
}
