// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import apache.rocketmq.v2.ClientType;
import apache.rocketmq.v2.HeartbeatRequest;
import apache.rocketmq.v2.QueryRouteRequest;
import apache.rocketmq.v2.Resource;
import apache.rocketmq.v2.Settings;
import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.java.impl.UserAgent;
import org.apache.rocketmq.client.java.route.Endpoints;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the senders and members of a transport share to reach the proxies: login, threads and
 * connections. Look-ups use the connection of the sends, so that both meet the same proxy.
 * Thread-safe.
 */
public final class RocketClient {
  private static final Logger log = LoggerFactory.getLogger(RocketClient.class);

  /** A topic that does not exist, requested only to see whether a proxy answers. */
  private static final String PROBE_TOPIC = "bowline-is-anybody-there";

  private static final Duration RETRY_PAUSE = Duration.ofMillis(50);

  private final RocketSettings settings;
  private final ClientServiceProvider serviceProvider = loadServiceProvider();
  private final RocketExecutors workers = new RocketExecutors();
  private final ProxyAddress configuredProxyAddress;
  private final RocketCredentialsCache login;
  private final TrustedAuthorities authorities;
  private final ProxyConnections sendingConnections;
  private final ProxyConnectionPool consumingConnections;
  private final ProxyRpcClient rpcClient;

  public RocketClient(RocketSettings settings) {
    this.settings = settings;
    configuredProxyAddress = new ProxyAddress(new Endpoints(settings.endpoints()));
    login = new RocketCredentialsCache(settings, workers);
    authorities = new TrustedAuthorities(settings);
    GrpcChannelFactory channels = new GrpcChannelFactory(settings, workers, authorities);
    sendingConnections = new ProxyConnections(channels);
    consumingConnections = new ProxyConnectionPool(channels);
    rpcClient = new ProxyRpcClient(settings, login, sendingConnections);
  }

  /**
   * Loads the service provider of RocketMQ's client with Bowline's class loader. The client would
   * otherwise use the thread's context class loader, which may not see its classes.
   */
  private static ClientServiceProvider loadServiceProvider() {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(RocketClient.class.getClassLoader());
    try {
      return ClientServiceProvider.loadService();
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  public ClientServiceProvider provider() {
    return serviceProvider;
  }

  public RocketSettings settings() {
    return settings;
  }

  public RocketExecutors workers() {
    return workers;
  }

  public RocketCredentialsCache login() {
    return login;
  }

  public TrustedAuthorities authorities() {
    return authorities;
  }

  /** Returns the client through which sends and look-ups make their signed requests to proxies. */
  public ProxyRpcClient rpcClient() {
    return rpcClient;
  }

  public ProxyConnectionPool consumingConnections() {
    return consumingConnections;
  }

  /** A topic or a group in a request. */
  public static Resource toResource(RocketSettings settings, String name) {
    return Resource.newBuilder().setResourceNamespace(settings.namespace()).setName(name).build();
  }

  /** What every client says about itself when it registers. */
  public Settings.Builder newClientSettings(ClientType type) {
    Settings.Builder announced =
        Settings.newBuilder()
            .setClientType(type)
            .setAccessPoint(configuredProxyAddress.endpoints.toProtobuf())
            .setUserAgent(UserAgent.INSTANCE.toProtoBuf());
    announced
        .getRequestTimeoutBuilder()
        .setSeconds(RocketSettings.CONSUMER_REQUEST_TIMEOUT.toSeconds());
    return announced;
  }

  /**
   * Checks that a proxy answers.
   *
   * @throws TransportException UNKNOWN if none does, REFUSED if it rejects the credentials, or its
   *     certificate or that of a name server is not valid
   */
  public void requireReachable() {
    if (settings.verifiesCertificates()) {
      for (String proxy : settings.address().hosts(RocketSettings.DEFAULT_PORT)) {
        verifyCertificate(proxy, CertificateCheck::describeHandshakeFailure);
      }
      if (settings.usesTlsBeyondProxies()) {
        for (String server : settings.nameServers().orElseThrow().split(";", -1)) {
          verifyCertificate(server.strip(), CertificateCheck::describeFailureBeyondProxies);
        }
      }
    }
    try {
      probeProxy();
    } catch (TransportException e) {
      Throwable cause = RocketErrorClassifier.unwrap(e.getCause() == null ? e : e.getCause());
      if (cause instanceof LinkageError unfit) {
        throw RocketClientJarCheck.incompatibleJarFailure(unfit);
      }
      if (cause instanceof IllegalArgumentException && settings.endpoints().contains("_")) {
        throw new TransportException(
            Verdict.REFUSED,
            "RocketMQ at %s cannot be used: gRPC accepts no underscore in a host's name. Give the host a name or an alias without one, or use its IP address"
                .formatted(settings.endpoints()),
            cause);
      }
      if (RocketErrorClassifier.isLoginRefused(cause)) {
        throw new TransportException(
            Verdict.REFUSED,
            "RocketMQ at %s does not accept these credentials: %s"
                .formatted(settings.endpoints(), RocketErrorClassifier.describe(cause)),
            cause);
      }
      if (!RocketErrorClassifier.isAnswerFromProxy(cause)) {
        throw new TransportException(
            Verdict.UNKNOWN,
            "No RocketMQ proxy answered at %s within %s (%s, TLS %s); the address must name the"
                    .formatted(
                        settings.endpoints(),
                        Durations.format(settings.connectTimeout()),
                        RocketErrorClassifier.describe(cause),
                        settings.sslEnabled() ? "on: ssl=false turns it off" : "off")
                + " gRPC port of a proxy, 8081 by default",
            e);
      }
    }
  }

  /**
   * Checks that a proxy answers, by asking for a topic that does not exist. If that is denied, a
   * heartbeat tests the credentials: ACL 1.0 denies the topic to a user with few rights, but a
   * heartbeat only to wrong keys.
   */
  private void probeProxy() {
    try {
      topicExists(PROBE_TOPIC);
    } catch (TransportException e) {
      if (e.getCause() == null || !RocketErrorClassifier.isDeniedByGrpcStatus(e.getCause())) {
        throw e;
      }
      HeartbeatRequest request =
          HeartbeatRequest.newBuilder().setClientType(ClientType.PRODUCER).build();
      awaitRequest(
          "checking the credentials",
          () ->
              rpcClient.call(
                  configuredProxyAddress,
                  ProxyRpcMethod.HEARTBEAT,
                  request,
                  settings.lookupTimeout()));
    }
  }

  /** Verifies a server's certificate. Ignores hosts that do not answer, since another one may. */
  private void verifyCertificate(String host, Function<Throwable, String> describeFailure) {
    CertificateCheck proof =
        new CertificateCheck(authorities.newTlsContext(), settings.connectTimeout());
    Runnable handshake =
        () -> {
          try {
            proof.verify(host, describeFailure);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
    try {
      awaitRequest(
          "asking " + host + " for its certificate",
          () -> CompletableFuture.runAsync(handshake, workers.blockingExecutor));
    } catch (TransportException e) {
      Throwable cause = RocketErrorClassifier.unwrap(e.getCause() == null ? e : e.getCause());
      if (cause instanceof TransportException refused) {
        throw refused;
      }
      log.debug("No certificate from {}: {}", host, e.toString());
    }
  }

  /** Asks a proxy for the masters of a topic. */
  public CompletableFuture<ProxyTopicRoute> fetchRoute(String topic) {
    return fetchRoute(topic, settings.namespace());
  }

  private CompletableFuture<ProxyTopicRoute> fetchRoute(String topic, String namespace) {
    QueryRouteRequest request =
        QueryRouteRequest.newBuilder()
            .setTopic(Resource.newBuilder().setResourceNamespace(namespace).setName(topic))
            .setEndpoints(configuredProxyAddress.endpoints.toProtobuf())
            .build();
    return rpcClient
        .inNamespace(namespace)
        .call(configuredProxyAddress, ProxyRpcMethod.QUERY_ROUTE, request, settings.lookupTimeout())
        .thenApply(answers -> ProxyTopicRoute.of(answers.getFirst().getMessageQueuesList()));
  }

  /** Whether a topic exists. Throws as {@link #awaitRequest}. */
  public boolean topicExists(String topic) {
    return topicExists(topic, settings.namespace());
  }

  boolean topicExists(String topic, String namespace) {
    try {
      awaitRequest("asking for topic " + topic, () -> fetchRoute(topic, namespace));
      return true;
    } catch (TransportException e) {
      if (e.getCause() != null && RocketErrorClassifier.isNotFound(e.getCause())) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Sends a request and waits for the answer. Sends it again whenever its deadline expires, until
   * the connect timeout.
   *
   * @throws TransportException with the verdict for its failure
   */
  public <T> T awaitRequest(String operation, Supplier<CompletableFuture<T>> request) {
    long end = System.nanoTime() + settings.connectTimeout().toNanos();
    while (true) {
      try {
        return request.get().get(end - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (ExecutionException e) {
        if (!RocketErrorClassifier.isDeadlineExceeded(e) || System.nanoTime() - end >= 0) {
          throw requestFailure(operation, e);
        }
        log.debug("No answer yet when {}, retrying", operation, e);
      } catch (TimeoutException e) {
        throw requestFailure(operation, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw requestFailure(operation, e);
      }
    }
  }

  private TransportException requestFailure(String operation, Throwable cause) {
    return new TransportException(
        RocketErrorClassifier.verdictOf(cause, false),
        "RocketMQ at %s: %s failed: %s"
            .formatted(settings.endpoints(), operation, RocketErrorClassifier.describe(cause)),
        cause);
  }

  /** Pauses for 50 ms between two requests that poll RocketMQ for a change. */
  public static void pauseBeforeRetry() {
    try {
      Threads.pause(Machine.REAL, RETRY_PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TransportException(Verdict.UNKNOWN, "Interrupted while waiting for RocketMQ", e);
    }
  }

  /** Ends sends and look-ups. The connections of members close with their last member. */
  public void close() {
    sendingConnections.close();
  }
}
