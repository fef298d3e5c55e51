// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.Address;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultSaslConfig;
import com.rabbitmq.client.ListAddressResolver;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.ParallelTasks;
import io.bowline.engine.Threads;
import io.bowline.rabbitmq.engine.connect.ConnectFailureClassifier.TlsPortException;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Credentials;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLSocket;

/**
 * Separate connections for publishing and consuming, because an alarm blocks those that publish,
 * and would block acknowledgements on the same socket. Each new one gets the present login and
 * certificates. Thread-safe.
 */
public final class RabbitConnections {
  /**
   * The socket's send buffer is large, so that an acknowledgement does not block if the peer
   * vanishes. The publishing connection lets the system fit its buffer to the link, since progress
   * inside it cannot be seen.
   */
  private static final int SOCKET_SEND_BUFFER_BYTES = 4 << 20;

  private static final String PUBLISHING_ROLE = "publishing";

  /** The largest message that RabbitMQ can be configured to deliver. */
  private static final int MAX_DELIVERY_BYTES = 512 << 20;

  private final RabbitSettings settings;
  private final ConnectionFactory factory;
  private final ReconnectingConnection publishing;
  private final ReconnectingConnection deadLetterConnection;
  private final ConsumerConnectionPool consuming;
  private final ChannelBudget budget;
  private final RabbitTlsContexts tls;

  public RabbitConnections(RabbitSettings settings) {
    this.settings = settings;
    this.factory = createConnectionFactory(settings);
    this.tls = RabbitTlsContexts.forAmqp(settings);
    this.budget =
        new ChannelBudget(settings.maxChannelsPerSubscription(), settings.maxPublishingChannels());
    this.publishing = new ReconnectingConnection(this, PUBLISHING_ROLE);
    this.deadLetterConnection = new ReconnectingConnection(this, "dead letters");
    this.consuming = new ConsumerConnectionPool(this, budget);
  }

  public ReconnectingConnection publishing() {
    return publishing;
  }

  /**
   * The connection for dead letters. It is separate from {@link #publishing}, to which only one
   * thread may write.
   */
  public ReconnectingConnection deadLetterConnection() {
    return deadLetterConnection;
  }

  public ChannelBudget budget() {
    return budget;
  }

  public ConsumerConnectionPool consuming() {
    return consuming;
  }

  /** The hosts and the virtual host, for logs and error messages. */
  String describeTarget() {
    return settings.hostsWithPorts() + " virtual host " + settings.vhost();
  }

  /** Receives the states of the connections. */
  BrokerEvents events() {
    return settings.events();
  }

  /**
   * Tries each host once.
   *
   * @param writes combines the writes of the publishing thread, where possible
   * @throws NoHostException if all failed
   * @throws TransportException if there is no login, or the certificates were never readable
   */
  ConnectionWithSocket connect(String role, SocketWriteBatcher writes) throws IOException {
    List<Address> hosts = new ArrayList<>(settings.hosts());
    if (!settings.triesHostsInOrder()) {
      Collections.shuffle(hosts);
    }
    Map<String, Exception> seen = new LinkedHashMap<>();
    Credentials present = settings.login();
    for (Address host : hosts) {
      RefreshingCredentialsProvider login =
          new RefreshingCredentialsProvider(present, settings::login);
      try {
        ConnectionWithSocket opened = connectToHost(host, role, writes, login);
        opened.connection().addShutdownListener(_ -> login.close());
        return opened;
      } catch (IOException | TimeoutException | ShutdownSignalException e) {
        login.close();
        seen.put(host.toString(), explainIfTlsPort(host, e));
      }
    }
    throw new NoHostException(seen);
  }

  private ConnectionWithSocket connectToHost(
      Address host, String role, SocketWriteBatcher writes, RefreshingCredentialsProvider login)
      throws IOException, TimeoutException {
    AtomicReference<Socket> socket = new AtomicReference<>();
    ConnectionFactory own = factory.clone();
    login.applyTo(own);
    if (settings.usesTls()) {
      own.useSslProtocol(tls.reloadContext());
    } else {
      own.setSocketFactory(writes.socketFactory());
    }
    own.setSocketConfigurator(fresh -> {
      socket.set(fresh);
      configureSocket(fresh, role);
    });
    String name = settings.connectionName() + " " + role;
    ExecutorService callbacks = newSameThreadExecutor();
    // With TLS the host's name is needed to check the certificate; without TLS all its
    // addresses are tried.
    Connection opened =
        settings.usesTls()
            ? own.newConnection(callbacks, new ListAddressResolver(List.of(host)), name)
            : own.newConnection(callbacks, List.of(host), name);
    return new ConnectionWithSocket(opened, socket.get(), host.toString());
  }

  /**
   * Runs the callbacks of consumers, none of which waits for the broker. With a pool, the client
   * would queue up to 1,000 messages of any size for each channel.
   */
  private static ExecutorService newSameThreadExecutor() {
    return new ThreadPoolExecutor(0, 1, 0, TimeUnit.SECONDS, new SynchronousQueue<>()) {
      @Override
      public void execute(Runnable callback) {
        callback.run();
      }
    };
  }

  private void configureSocket(Socket socket, String role) throws SocketException {
    socket.setTcpNoDelay(true);
    if (!role.equals(PUBLISHING_ROLE)) {
      socket.setSendBufferSize(SOCKET_SEND_BUFFER_BYTES);
    }
    if (socket instanceof SSLSocket secured && settings.verifiesHostname()) {
      RabbitTlsContexts.enableHostVerification(secured);
    }
  }

  /**
   * Replaces an unexplained connect failure with a clear one if the port turns out to use TLS while
   * the address does not.
   */
  private Exception explainIfTlsPort(Address host, Exception failure) {
    boolean unexplained =
        !settings.usesTls()
            && ConnectFailureClassifier.findRule(failure) == RabbitVerdictRule.UNREACHABLE
            && !(failure instanceof ConnectException || failure instanceof UnknownHostException);
    return unexplained && RabbitTlsContexts.isTlsPort(host, factory.getConnectionTimeout())
        ? new TlsPortException(failure)
        : failure;
  }

  public void close() {
    List<ReconnectingConnection> all = new ArrayList<>(consuming.beginClosing());
    all.add(publishing);
    all.add(deadLetterConnection);
    ParallelTasks.runConcurrently(all, ReconnectingConnection::close);
  }

  /**
   * Closes a connection, waiting at most as long as connecting may take. Uses a separate thread,
   * because the client locks every channel, and a thread may be blocked in a write while it holds
   * one of the locks.
   */
  void closeWithTimeout(ConnectionWithSocket open) {
    Duration patience = settings.connectTimeout();
    int millis = (int) patience.toMillis();
    Thread closing = Threads.start("bowline-rabbitmq-close", () -> open.connection().abort(millis));
    if (!Threads.join(closing, patience)) {
      open.closeSocket();
    }
  }

  private static ConnectionFactory createConnectionFactory(RabbitSettings settings) {
    ConnectionFactory factory = new ConnectionFactory();

    factory.setVirtualHost(settings.vhost());
    factory.setAutomaticRecoveryEnabled(false);
    factory.setTopologyRecoveryEnabled(false);
    factory.setRequestedHeartbeat(settings.heartbeatSeconds());
    factory.setChannelRpcTimeout((int) settings.rpcTimeout().toMillis());
    factory.setMaxInboundMessageBodySize(MAX_DELIVERY_BYTES);
    // Each host gets a part of the time, so that all are tried before the caller's limit.
    int share = (int) settings.connectTimeout().toMillis() / settings.hosts().size();
    factory.setConnectionTimeout(Math.max(500, share));
    factory.setHandshakeTimeout(Math.max(500, share));
    factory.setExceptionHandler(new LoggingExceptionHandler());
    factory.setThreadFactory(daemonThreadFactory());
    factory.setClientProperties(clientProperties());

    if (settings.usesCertificateLogin()) {
      factory.setSaslConfig(DefaultSaslConfig.EXTERNAL);
    }
    return factory;
  }

  private static Map<String, Object> clientProperties() {
    Map<String, Object> properties = new HashMap<>(new ConnectionFactory().getClientProperties());
    properties.put("product", "Bowline");
    return properties;
  }

  private static ThreadFactory daemonThreadFactory() {
    AtomicInteger count = new AtomicInteger();
    return work -> Threads.newDaemon("bowline-rabbitmq-client-" + count.incrementAndGet(), work);
  }
}
