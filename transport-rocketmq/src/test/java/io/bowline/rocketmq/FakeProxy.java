// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.apache.rocketmq.shaded.io.grpc.Status.INVALID_ARGUMENT;
import static org.junit.jupiter.api.Assertions.assertTrue;

import apache.rocketmq.v2.AckMessageEntry;
import apache.rocketmq.v2.AckMessageRequest;
import apache.rocketmq.v2.AckMessageResponse;
import apache.rocketmq.v2.AckMessageResultEntry;
import apache.rocketmq.v2.AddressScheme;
import apache.rocketmq.v2.Broker;
import apache.rocketmq.v2.ChangeInvisibleDurationRequest;
import apache.rocketmq.v2.ChangeInvisibleDurationResponse;
import apache.rocketmq.v2.Code;
import apache.rocketmq.v2.Digest;
import apache.rocketmq.v2.DigestType;
import apache.rocketmq.v2.Encoding;
import apache.rocketmq.v2.Endpoints;
import apache.rocketmq.v2.ExponentialBackoff;
import apache.rocketmq.v2.HeartbeatRequest;
import apache.rocketmq.v2.HeartbeatResponse;
import apache.rocketmq.v2.Message;
import apache.rocketmq.v2.MessageType;
import apache.rocketmq.v2.MessagingServiceGrpc.MessagingServiceImplBase;
import apache.rocketmq.v2.NotifyClientTerminationRequest;
import apache.rocketmq.v2.NotifyClientTerminationResponse;
import apache.rocketmq.v2.Permission;
import apache.rocketmq.v2.Publishing;
import apache.rocketmq.v2.QueryRouteRequest;
import apache.rocketmq.v2.QueryRouteResponse;
import apache.rocketmq.v2.ReceiveMessageRequest;
import apache.rocketmq.v2.ReceiveMessageResponse;
import apache.rocketmq.v2.ReconnectEndpointsCommand;
import apache.rocketmq.v2.RetryPolicy;
import apache.rocketmq.v2.SendMessageRequest;
import apache.rocketmq.v2.SendMessageResponse;
import apache.rocketmq.v2.SendResultEntry;
import apache.rocketmq.v2.Settings;
import apache.rocketmq.v2.Status;
import apache.rocketmq.v2.SystemProperties;
import apache.rocketmq.v2.TelemetryCommand;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.Subscription;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.rocketmq.client.java.rpc.Signature;
import org.apache.rocketmq.shaded.com.google.protobuf.Duration;
import org.apache.rocketmq.shaded.grpc.netty.NettyServerBuilder;
import org.apache.rocketmq.shaded.io.grpc.Context;
import org.apache.rocketmq.shaded.io.grpc.Contexts;
import org.apache.rocketmq.shaded.io.grpc.Metadata;
import org.apache.rocketmq.shaded.io.grpc.Server;
import org.apache.rocketmq.shaded.io.grpc.ServerCall;
import org.apache.rocketmq.shaded.io.grpc.ServerCallHandler;
import org.apache.rocketmq.shaded.io.grpc.ServerInterceptor;
import org.apache.rocketmq.shaded.io.grpc.StatusRuntimeException;
import org.apache.rocketmq.shaded.io.grpc.stub.StreamObserver;

/**
 * As much of a proxy as a producer and a consumer need, made of the client's own generated classes:
 * it answers as a test says, and keeps the requests that came. Each topic exists.
 */
public final class FakeProxy extends MessagingServiceImplBase implements AutoCloseable {
  private final Server server;
  private final List<SendMessageRequest> sends = new CopyOnWriteArrayList<>();
  private volatile Function<SendMessageRequest, Optional<Code>> answer = _ -> Optional.of(Code.OK);
  private volatile Code receiveAnswer = Code.MESSAGE_NOT_FOUND;
  private final AtomicReference<List<String>> undelivered = new AtomicReference<>(List.of());
  private final List<AckMessageRequest> acknowledgements = new CopyOnWriteArrayList<>();
  private volatile Function<String, Optional<Code>> ackAnswer = _ -> Optional.of(Code.OK);
  private final Set<String> renewedHandles = ConcurrentHashMap.newKeySet();
  private final Set<String> returnedHandles = ConcurrentHashMap.newKeySet();
  private volatile String unansweredRenewalHandle = "";
  private volatile int maxAttempts = 3;
  private volatile int deliveryAttempt = 1;

  private final AtomicInteger missedGroups = new AtomicInteger();
  private final AtomicInteger routeRequests = new AtomicInteger();
  private final Set<String> registered = ConcurrentHashMap.newKeySet();
  private final Queue<Runnable> longPolls = new ConcurrentLinkedQueue<>();
  private volatile List<String> masters = List.of("broker-a");
  private volatile String idleMaster = "";
  private volatile String accessKey = "";
  private volatile Predicate<String> namespaces = _ -> true;
  private volatile Map<String, StatusRuntimeException> failing = Map.of();
  private volatile boolean findsNoTopic;
  private volatile UnaryOperator<Endpoints> routedTo = asked -> asked;
  private final Queue<StreamObserver<TelemetryCommand>> sessions = new ConcurrentLinkedQueue<>();

  public FakeProxy() throws IOException {
    this(builder("127.0.0.1"));
  }

  /** With TLS, on this loopback address. */
  public FakeProxy(String host, TestCertificates.Identity identity) throws IOException {
    this(
        builder(host)
            .useTransportSecurity(identity.certificate().toFile(), identity.key().toFile()));
  }

  private FakeProxy(NettyServerBuilder builder) throws IOException {
    server =
        builder
            .addService(this)
            .intercept(new KeepHeaders())
            .intercept(new FailCalls())
            .build()
            .start();
  }

  private static NettyServerBuilder builder(String host) {
    return NettyServerBuilder.forAddress(new InetSocketAddress(host, 0));
  }

  private static final class KeepHeaders implements ServerInterceptor {
    static final Context.Key<Metadata> HEADERS = Context.key("headers");

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return Contexts.interceptCall(
          Context.current().withValue(HEADERS, headers), call, headers, next);
    }
  }

  private final class FailCalls implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      var failure = failing.get(call.getMethodDescriptor().getBareMethodName());
      if (failure == null) {
        return next.startCall(call, headers);
      }
      call.close(failure.getStatus(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
  }

  /** From now on these methods, and no others, end with this status of gRPC. */
  public void fails(StatusRuntimeException failure, String... methods) {
    Map<String, StatusRuntimeException> next = new HashMap<>();
    List.of(methods).forEach(method -> next.put(method, failure));
    failing = next;
  }

  /** As a proxy in local mode: routes name the proxy of the master by its IP address. */
  public void routesTo(String ip, int port) {
    Endpoints.Builder master = Endpoints.newBuilder().setScheme(AddressScheme.IPv4);
    master.addAddressesBuilder().setHost(ip).setPort(port);
    routedTo = _ -> master.build();
  }

  public int sessions() {
    return sessions.size();
  }

  /** Commands the registered clients to reconnect, and keeps serving them. */
  public void commandsReconnect() {
    var command =
        TelemetryCommand.newBuilder()
            .setReconnectEndpointsCommand(ReconnectEndpointsCommand.getDefaultInstance());
    for (var session = sessions.poll(); session != null; session = sessions.poll()) {
      session.onNext(command.build());
    }
  }

  /** A header of the request that this thread answers. */
  public static String header(String name) {
    return String.valueOf(
        KeepHeaders.HEADERS.get().get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)));
  }

  /** From now on topics have one queue on each of these masters. */
  void hasMasters(String... names) {
    masters = List.of(names);
  }

  /** Receives from this master get no answer, until another is named. */
  public void holdsReceivesOf(String master) {
    synchronized (longPolls) {
      idleMaster = master;
      longPolls.forEach(Runnable::run);
      longPolls.clear();
    }
  }

  /** So many registrations fail, as if their group did not exist. */
  void missesGroups(int times) {
    missedGroups.set(times);
  }

  public int heldReceives() {
    return longPolls.size();
  }

  int routeRequests() {
    return routeRequests.get();
  }

  /** As after missed heartbeats: the connections stay open. */
  public void forgetsClients() {
    registered.clear();
  }

  /** From now on sends and receives need this access key. */
  public void acceptsOnly(String key) {
    accessKey = "Credential=" + key + ",";
  }

  /** From now on topics exist only in this namespace. */
  void hasOnlyNamespace(String name) {
    namespaces = name::equals;
  }

  private boolean refusesLogin() {
    return !header(Signature.AUTHORIZATION_KEY).contains(accessKey);
  }

  public void findsNoTopic() {
    findsNoTopic = true;
  }

  public int port() {
    return server.getPort();
  }

  /** From now on this is the answer to a send; none if empty. */
  public void answers(Function<SendMessageRequest, Optional<Code>> how) {
    answer = how;
  }

  /** From now on this is the answer to a receive. */
  void answersReceives(Code code) {
    receiveAnswer = code;
  }

  /** The next receive returns an empty message for each of these receipt handles. */
  void deliversOnce(List<String> handles) {
    undelivered.set(handles);
  }

  /** Members that join from now on learn this limit of their group. */
  void limitsDeliveries(int limit) {
    maxAttempts = limit;
  }

  /** From now on messages have been delivered this often, their next delivery included. */
  void countsDeliveries(int count) {
    deliveryAttempt = count;
  }

  /** From now on renewals of this handle get no answer. */
  void holdsRenewalsOf(String handle) {
    unansweredRenewalHandle = handle;
  }

  boolean wasAskedToRenew(String handle) {
    return renewedHandles.contains(handle);
  }

  boolean wasAskedToReturn(String handle) {
    return returnedHandles.contains(handle);
  }

  /** Offers the message at this offset, and polls until the member has accepted it. */
  public void deliversTo(Subscription member, int offset) {
    deliversOnce(List.of("%d 1 30000 999 0 broker-a 0 %d 4711".formatted(offset, offset)));
    String position = Reading.receive(member, got -> !got.isEmpty()).getFirst().position();
    assertTrue(position.startsWith("broker-a/0@" + offset + " "), position);
  }

  /** From now on this is the answer for an acknowledged handle; if empty, its request fails. */
  void answersAcknowledgements(Function<String, Optional<Code>> how) {
    ackAnswer = how;
  }

  /** The requests to acknowledge, in the order of arrival. */
  List<AckMessageRequest> acknowledgements() {
    return List.copyOf(acknowledgements);
  }

  /** What was asked to be sent, in the order of arrival. */
  public List<SendMessageRequest> sends() {
    return List.copyOf(sends);
  }

  private static Status status(Code code) {
    return Status.newBuilder().setCode(code).setMessage("as the test says").build();
  }

  private static <T> void reply(StreamObserver<T> to, T response) {
    to.onNext(response);
    to.onCompleted();
  }

  @Override
  public void queryRoute(QueryRouteRequest asked, StreamObserver<QueryRouteResponse> to) {
    if (findsNoTopic) {
      QueryRouteResponse.Builder missing = QueryRouteResponse.newBuilder();
      missing.getStatusBuilder().setCode(Code.TOPIC_NOT_FOUND);
      to.onNext(missing.build());
      to.onCompleted();
      return;
    }
    if (!namespaces.test(asked.getTopic().getResourceNamespace())
        || !namespaces.test(header(Signature.NAMESPACE_KEY))) {
      reply(to, QueryRouteResponse.newBuilder().setStatus(status(Code.TOPIC_NOT_FOUND)).build());
      return;
    }
    // As a proxy in cluster mode: with the address by which it was asked.
    Broker.Builder broker = Broker.newBuilder().setEndpoints(routedTo.apply(asked.getEndpoints()));
    QueryRouteResponse.Builder route = QueryRouteResponse.newBuilder().setStatus(status(Code.OK));
    for (String master : masters) {
      route
          .addMessageQueuesBuilder()
          .setTopic(asked.getTopic())
          .setPermission(Permission.READ_WRITE)
          .setBroker(broker.setName(master))
          .addAcceptMessageTypes(MessageType.FIFO);
    }
    routeRequests.incrementAndGet();
    reply(to, route.build());
  }

  /** A proxy sends its settings, among them the limit of attempts. */
  @Override
  public StreamObserver<TelemetryCommand> telemetry(StreamObserver<TelemetryCommand> to) {
    return new StreamObserver<>() {
      @Override
      public void onNext(TelemetryCommand command) {
        if (missedGroups.getAndDecrement() > 0) {
          to.onError(INVALID_ARGUMENT.withDescription("group not found").asRuntimeException());
          return;
        }
        registered.add(header(Signature.CLIENT_ID_KEY));
        ExponentialBackoff backoff =
            ExponentialBackoff.newBuilder()
                .setInitial(Duration.newBuilder().setNanos(1_000_000))
                .setMax(Duration.newBuilder().setNanos(10_000_000))
                .setMultiplier(2)
                .build();
        RetryPolicy retries =
            RetryPolicy.newBuilder()
                .setMaxAttempts(maxAttempts)
                .setExponentialBackoff(backoff)
                .build();
        Publishing publishing =
            Publishing.newBuilder().setMaxBodySize(4_194_304).setValidateMessageType(true).build();
        Settings.Builder settings = command.getSettings().toBuilder().setBackoffPolicy(retries);
        if (settings.hasPublishing()) {
          settings.setPublishing(publishing);
        }
        to.onNext(command.toBuilder().setStatus(status(Code.OK)).setSettings(settings).build());
        sessions.add(to);
      }

      @Override
      public void onError(Throwable failure) {
        sessions.remove(to);
      }

      @Override
      public void onCompleted() {
        sessions.remove(to);
        to.onCompleted();
      }
    };
  }

  @Override
  public void receiveMessage(
      ReceiveMessageRequest request, StreamObserver<ReceiveMessageResponse> to) {
    if (refusesLogin() || !registered.contains(header(Signature.CLIENT_ID_KEY))) {
      endReceive(to, refusesLogin() ? Code.UNAUTHORIZED : Code.UNRECOGNIZED_CLIENT_TYPE);
      return;
    }
    synchronized (longPolls) {
      if (request.getMessageQueue().getBroker().getName().equals(idleMaster)) {
        longPolls.add(() -> endReceive(to, Code.MESSAGE_NOT_FOUND));
        return;
      }
    }
    List<String> handles = undelivered.getAndSet(List.of());
    for (String handle : handles) {
      SystemProperties.Builder properties =
          SystemProperties.newBuilder()
              .setMessageId(Views.newId().toString())
              .setMessageGroup("L0")
              .setBodyEncoding(Encoding.IDENTITY)
              .setBodyDigest(Digest.newBuilder().setType(DigestType.CRC32).setChecksum("0"))
              .setDeliveryAttempt(deliveryAttempt)
              .setReceiptHandle(handle);
      Message.Builder message =
          Message.newBuilder()
              .setTopic(request.getMessageQueue().getTopic())
              .setSystemProperties(properties);
      to.onNext(ReceiveMessageResponse.newBuilder().setMessage(message).build());
    }
    endReceive(to, handles.isEmpty() ? receiveAnswer : Code.OK);
  }

  private static void endReceive(StreamObserver<ReceiveMessageResponse> to, Code code) {
    reply(to, ReceiveMessageResponse.newBuilder().setStatus(status(code)).build());
  }

  @Override
  public void ackMessage(AckMessageRequest request, StreamObserver<AckMessageResponse> to) {
    if (!registered.contains(header(Signature.CLIENT_ID_KEY))) {
      Status.Builder unknown =
          status(Code.INTERNAL_SERVER_ERROR).toBuilder().setMessage("NullPointerException");
      reply(to, AckMessageResponse.newBuilder().setStatus(unknown).build());
      return;
    }
    acknowledgements.add(request);
    AckMessageResponse.Builder response = AckMessageResponse.newBuilder();
    for (AckMessageEntry entry : request.getEntriesList()) {
      Optional<Code> code = ackAnswer.apply(entry.getReceiptHandle());
      if (code.isEmpty()) {
        to.onError(new IOException("as the test says"));
        return;
      }
      response.addEntries(
          AckMessageResultEntry.newBuilder()
              .setMessageId(entry.getMessageId())
              .setReceiptHandle(entry.getReceiptHandle())
              .setStatus(status(code.get())));
    }
    List<Status> results =
        response.getEntriesList().stream()
            .map(AckMessageResultEntry::getStatus)
            .distinct()
            .toList();
    reply(
        to,
        response
            .setStatus(results.size() == 1 ? results.getFirst() : status(Code.MULTIPLE_RESULTS))
            .build());
  }

  @Override
  public void changeInvisibleDuration(
      ChangeInvisibleDurationRequest request, StreamObserver<ChangeInvisibleDurationResponse> to) {
    String handle = request.getReceiptHandle();
    boolean renewal = request.getInvisibleDuration().getSeconds() > 0;
    (renewal ? renewedHandles : returnedHandles).add(handle);
    if (!renewal || !handle.equals(unansweredRenewalHandle)) {
      var response = ChangeInvisibleDurationResponse.newBuilder().setReceiptHandle(handle);
      reply(to, response.setStatus(status(Code.OK)).build());
    }
  }

  @Override
  public void heartbeat(HeartbeatRequest request, StreamObserver<HeartbeatResponse> to) {
    reply(to, HeartbeatResponse.newBuilder().setStatus(status(Code.OK)).build());
  }

  @Override
  public void notifyClientTermination(
      NotifyClientTerminationRequest request, StreamObserver<NotifyClientTerminationResponse> to) {
    reply(to, NotifyClientTerminationResponse.newBuilder().setStatus(status(Code.OK)).build());
  }

  @Override
  public void sendMessage(SendMessageRequest request, StreamObserver<SendMessageResponse> to) {
    if (refusesLogin()) {
      reply(to, SendMessageResponse.newBuilder().setStatus(status(Code.UNAUTHORIZED)).build());
      return;
    }
    sends.add(request);
    answer
        .apply(request)
        .ifPresent(code -> {
          String id = request.getMessages(0).getSystemProperties().getMessageId();
          SendResultEntry entry =
              SendResultEntry.newBuilder().setStatus(status(code)).setMessageId(id).build();
          reply(
              to,
              SendMessageResponse.newBuilder().setStatus(status(code)).addEntries(entry).build());
        });
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
