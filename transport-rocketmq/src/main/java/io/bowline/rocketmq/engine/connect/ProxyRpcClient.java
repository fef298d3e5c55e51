// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.rocketmq.engine.connect.ProxyConnections.Connection;
import io.bowline.transport.Credentials;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientConfigurationBuilder;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.SessionCredentials;
import org.apache.rocketmq.client.java.exception.StatusChecker;
import org.apache.rocketmq.client.java.misc.ClientId;
import org.apache.rocketmq.client.java.route.Endpoints;
import org.apache.rocketmq.client.java.rpc.Context;
import org.apache.rocketmq.client.java.rpc.RpcFuture;
import org.apache.rocketmq.client.java.rpc.Signature;
import org.apache.rocketmq.shaded.com.google.common.util.concurrent.Futures;
import org.apache.rocketmq.shaded.io.grpc.CallOptions;
import org.apache.rocketmq.shaded.io.grpc.ClientCall;
import org.apache.rocketmq.shaded.io.grpc.Metadata;
import org.apache.rocketmq.shaded.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** The signed requests of one client id, on connections that it shares with others. Thread-safe. */
public final class ProxyRpcClient {
  private final ClientId clientId = new ClientId();
  private final RocketSettings settings;
  private final RocketCredentialsCache login;
  private final ProxyConnections connections;
  private final String namespace;

  public ProxyRpcClient(
      RocketSettings settings, RocketCredentialsCache login, ProxyConnections connections) {
    this(settings, login, connections, settings.namespace());
  }

  private ProxyRpcClient(
      RocketSettings settings,
      RocketCredentialsCache login,
      ProxyConnections connections,
      String namespace) {
    this.namespace = namespace;
    this.settings = settings;
    this.login = login;
    this.connections = connections;
  }

  /** The calls of a client in this namespace, on the same connections. */
  ProxyRpcClient inNamespace(String otherNamespace) {
    return otherNamespace.equals(namespace)
        ? this
        : new ProxyRpcClient(settings, login, connections, otherNamespace);
  }

  /**
   * Sends a request. It is repeated only if its credentials were refused and there are new ones.
   *
   * @return its answers, or the client's exception for their status; cancel it to end the request
   */
  public <Q, A> CompletableFuture<List<A>> call(
      ProxyAddress proxy, ProxyRpcMethod<Q, A> rpc, Q request, Duration timeout) {
    CompletableFuture<List<A>> result = new CompletableFuture<>();
    new RpcAttempt<>(new RpcRequest<>(proxy, rpc, request, timeout, result), true).start();
    return result;
  }

  Connection connectionTo(ProxyAddress proxy) {
    return connections.connectionTo(proxy);
  }

  /** Adds the reason to the status of a failed request to this proxy. */
  Status explain(Status status, ProxyAddress proxy) {
    return RocketErrorClassifier.withExplanation(
        status, proxy, new ProxyAddress(new Endpoints(settings.endpoints())));
  }

  /** The headers for a stream, with the present credentials. */
  Metadata signedHeaders() {
    return signedHeaders(login.currentCredentials());
  }

  private Metadata signedHeaders(@Nullable Credentials credentials) {
    ClientConfigurationBuilder signer =
        ClientConfiguration.newBuilder().setEndpoints(settings.endpoints()).setNamespace(namespace);
    if (credentials != null) {
      String key = credentials.user();
      String secret = credentials.password();
      signer.setCredentialProvider(() ->
          credentials
              .token()
              .map(token -> new SessionCredentials(key, secret, token))
              .orElseGet(() -> new SessionCredentials(key, secret)));
    }
    try {
      return Signature.sign(signer.build(), clientId);
    } catch (GeneralSecurityException e) {
      throw new TransportException(
          Verdict.REFUSED, "This JVM cannot sign a request to RocketMQ: " + e, e);
    }
  }

  private record RpcRequest<Q, A>(
      ProxyAddress proxy,
      ProxyRpcMethod<Q, A> rpc,
      Q body,
      Duration timeout,
      CompletableFuture<List<A>> result) {}

  private final class RpcAttempt<Q, A> {
    private final RpcRequest<Q, A> request;
    private final boolean firstAttempt;
    private final @Nullable Credentials credentials = login.currentCredentials();
    private final List<A> answers = new ArrayList<>();

    RpcAttempt(RpcRequest<Q, A> request, boolean firstAttempt) {
      this.request = request;
      this.firstAttempt = firstAttempt;
    }

    void start() {
      try {
        Metadata headers = signedHeaders(credentials);
        // The headers are copied, since gRPC takes ownership of the original.
        Metadata copy = new Metadata();
        copy.merge(headers);
        Context signed = new Context(request.proxy.endpoints, copy);
        Connection connection = connections.connectionTo(request.proxy);
        long askedAt = System.nanoTime();
        ClientCall<Q, A> call =
            connection.channel.newCall(
                request.rpc.method(),
                CallOptions.DEFAULT.withDeadlineAfter(
                    request.timeout.toNanos(), TimeUnit.NANOSECONDS));
        call.start(createListener(connection, signed, askedAt), headers);
        call.request(Integer.MAX_VALUE);
        call.sendMessage(request.body);
        call.halfClose();
        var _ =
            request.result.whenComplete((_, failure) -> {
              if (failure instanceof CancellationException) {
                connection.onRequestUnanswered(askedAt);
                call.cancel("its answer is no longer awaited", null);
              }
            });
      } catch (RuntimeException e) {
        request.result.completeExceptionally(e);
      }
    }

    private ClientCall.Listener<A> createListener(
        Connection connection, Context signed, long sentAtNanos) {
      return new ClientCall.Listener<>() {
        @Override
        public void onMessage(A answer) {
          connection.onAnswered();
          answers.add(answer);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
          if (status.isOk()) {
            onAnswered(signed);
            return;
          }
          if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            connection.onRequestUnanswered(sentAtNanos);
          }
          if (status.getCode() == Status.Code.UNAVAILABLE) {
            connection.markForReplacement();
          }
          onFailed(explain(status, request.proxy).asRuntimeException(trailers));
        }
      };
    }

    private void onAnswered(Context signed) {
      try {
        StatusChecker.check(
            request.rpc.statusReader().apply(answers),
            new RpcFuture<>(signed, request.body, Futures.immediateVoidFuture()));
        request.result.complete(answers);
      } catch (ClientException | RuntimeException | LinkageError e) {
        onFailed(e);
      }
    }

    private void onFailed(Throwable failure) {
      if (firstAttempt && RocketErrorClassifier.isLoginRefused(failure)) {
        var _ =
            login
                .renewRefusedCredentials(credentials)
                .thenAccept(renewed -> retryIfRenewed(failure, renewed));
      } else {
        request.result.completeExceptionally(failure);
      }
    }

    private void retryIfRenewed(Throwable refusal, boolean renewed) {
      if (renewed && !request.result.isDone()) {
        new RpcAttempt<>(request, false).start();
      } else {
        request.result.completeExceptionally(refusal);
      }
    }
  }
}
