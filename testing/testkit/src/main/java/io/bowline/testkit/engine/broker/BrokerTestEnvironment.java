// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.OtherMember;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.child.IgnoringListener;
import io.bowline.transport.Delivery;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Assumptions;
import org.opentest4j.AssertionFailedError;

/**
 * The environment of one test: new names, a transport and members, which are all closed with it.
 */
public final class BrokerTestEnvironment implements AutoCloseable {
  /** The timeout for tests that need a short one: 3 s. */
  public static final Duration SHORT_TIMEOUT = Duration.ofSeconds(3);

  private static final String TEST_RUN_ID = UUID.randomUUID().toString().substring(0, 8);
  private static final AtomicInteger NAME_COUNTER = new AtomicInteger();
  private static final long SEND_RETRY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final int MAX_UNSETTLED_DELIVERIES = 500;

  private final BrokerFixture fixture;
  private final Transport transport;
  private final Deque<Runnable> cleanups = new ArrayDeque<>();
  private final List<RecordingGroupMember> members = new CopyOnWriteArrayList<>();
  private final List<RecordedDelivery> allArrivals = new CopyOnWriteArrayList<>();
  private @Nullable BreakableBroker brokerToHeal;

  public record TopicAndGroups(String topic, List<String> groups) {
    public String group() {
      return groups.getFirst();
    }

    public SubscriptionSpec subscriptionSpec() {
      return new SubscriptionSpec(topic, group(), MAX_UNSETTLED_DELIVERIES);
    }

    public TopicAndGroups withGroup(String group) {
      return new TopicAndGroups(topic, List.of(group));
    }
  }

  public BrokerTestEnvironment(BrokerFixture fixture) {
    this.fixture = fixture;
    this.transport = connect(fixture.config());
  }

  /** The default transport of the environment. */
  public Transport transport() {
    return transport;
  }

  /** The default transport, for Bowline's own producers and consumers. */
  public Connected defaultConnection() {
    return new Connected(transport, fixture.config(), _ -> {});
  }

  /** Opens another transport to the broker, which is closed at the end of the test. */
  public Transport connect(TransportConfig config) {
    Transport opened = fixture.connect(config);
    cleanups.push(opened::close);
    return opened;
  }

  public Duration awaitTimeout() {
    return fixture.patience();
  }

  /** Returns a topic name that no other test uses. */
  public static String uniqueTopicName() {
    return "conformance-" + TEST_RUN_ID + "-" + NAME_COUNTER.incrementAndGet();
  }

  public TopicAndGroups createTopic(int lanes) {
    return createTopic(lanes, 1);
  }

  public TopicAndGroups createTopic(int lanes, int groups) {
    String topic = uniqueTopicName();
    List<String> names = IntStream.range(0, groups).mapToObj(i -> topic + "-g" + i).toList();
    transport.admin().ensure(new TopicSpec(topic, lanes, names));
    transport.lanes(topic); // a producer also looks up the lanes before its first send
    return new TopicAndGroups(topic, names);
  }

  /** Sends these texts to a lane, one after another, and waits until all are confirmed. */
  public void sendTextsAndConfirm(TopicAndGroups place, int lane, String... texts) {
    List<CompletableFuture<Receipt>> sends =
        List.of(texts).stream()
            .map(text -> transport.send(SampleMessages.message(place.topic(), lane, text)))
            .toList();
    sends.forEach(this::awaitReceipt);
  }

  /** Sends messages by a new producer of this source, and checks that all are confirmed. */
  public void sendByNewProducer(String source, List<Message> messages) {
    try (ReliableProducer producer = new ProducerBuilder(defaultConnection(), source).open()) {
      Assertions.assertEquals(List.of(), producer.sendAll(messages).join().unconfirmed());
    }
  }

  /** Sends a text under a key, to the key's lane. */
  public CompletableFuture<Receipt> sendKeyed(TopicAndGroups place, String key, String text) {
    int lane = Lanes.of(key, transport.lanes(place.topic()));
    return transport.send(SampleMessages.message(place.topic(), lane, key, text.getBytes(UTF_8)));
  }

  /** Sends "text 1", "text 2" … until one is confirmed, and returns that one. */
  public String sendUntilConfirmed(
      Transport sendingTransport, TopicAndGroups place, int lane, String textPrefix) {
    long deadline = System.nanoTime() + awaitTimeout().toNanos();
    for (int attempt = 1; ; attempt++) {
      String next = textPrefix + " " + attempt;
      Throwable failure =
          awaitFailureOrNull(
              sendingTransport.send(SampleMessages.message(place.topic(), lane, next)));
      if (failure == null) {
        return next;
      }
      if (deadline - System.nanoTime() < 0) {
        throw new AssertionFailedError("No send was confirmed within " + awaitTimeout(), failure);
      }
      LockSupport.parkNanos(SEND_RETRY_PAUSE_NANOS);
    }
  }

  /** Waits for a send and returns its receipt. The test fails if the send is not confirmed. */
  public Receipt awaitReceipt(CompletableFuture<Receipt> send) {
    Throwable failure = awaitFailureOrNull(send);
    if (failure != null) {
      throw new AssertionFailedError("A send was not confirmed: " + failure, failure);
    }
    return send.join();
  }

  /** Waits for a send to complete, and returns whether it was confirmed. */
  public boolean awaitWhetherConfirmed(CompletableFuture<Receipt> send) {
    return awaitFailureOrNull(send) == null;
  }

  /** Waits for a send that must fail, and returns its exception. */
  public TransportException awaitFailure(CompletableFuture<Receipt> send) {
    Throwable failure = awaitFailureOrNull(send);
    if (failure instanceof TransportException expected) {
      return expected;
    }
    if (failure == null) {
      throw new AssertionFailedError("A send that should fail was confirmed: " + send.join());
    }
    throw new AssertionFailedError(
        "A send failed with " + failure + " instead of a TransportException", failure);
  }

  /**
   * Waits for a send to complete. Returns null if it was confirmed, and otherwise its exception
   * without a CompletionException around it.
   */
  private @Nullable Throwable awaitFailureOrNull(CompletableFuture<Receipt> send) {
    try {
      return send.<@Nullable Throwable>handle((_, e) -> e)
          .get(awaitTimeout().toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException _) {
      throw new AssertionFailedError("A send did not complete within " + awaitTimeout());
    } catch (Exception e) {
      throw new AssertionError("Waiting for a send", e);
    }
  }

  /** A subscription that the caller polls and closes. */
  public Subscription subscribe(TopicAndGroups place) {
    return transport.subscribe(place.subscriptionSpec(), new IgnoringListener());
  }

  /** Starts a group member that acknowledges every delivery. */
  public RecordingGroupMember startAcceptingMember(TopicAndGroups place) {
    return startMember(transport, place, true);
  }

  /** Starts a group member that receives deliveries, but settles none by itself. */
  public RecordingGroupMember startNonAckingMember(TopicAndGroups place) {
    return startMember(transport, place, false);
  }

  public RecordingGroupMember startMember(
      Transport memberTransport, TopicAndGroups place, boolean acceptsDeliveries) {
    RecordingGroupMember member =
        RecordingGroupMember.join(
            memberTransport, place.subscriptionSpec(), acceptsDeliveries, this);
    members.add(member);
    cleanups.push(member::close);
    return member;
  }

  public OtherMember startKillableMember(TopicAndGroups place, int deliveriesToAccept) {
    OtherMember other = fixture.startMember(place.subscriptionSpec(), deliveriesToAccept);
    cleanups.push(other::close);
    return other;
  }

  /**
   * Registers a cleanup to run when the environment closes. Cleanups run in reverse order of
   * registration.
   */
  public void addCleanup(Runnable cleanup) {
    cleanups.push(cleanup);
  }

  /** Returns the callback by which members record their deliveries, in order of arrival. */
  Consumer<RecordedDelivery> arrivalRecorder() {
    return allArrivals::add;
  }

  /** The texts that any member received, each once, in the order of their first arrival. */
  public List<String> distinctReceivedTexts() {
    return allArrivals.stream().map(RecordedDelivery::text).distinct().toList();
  }

  public List<RecordedDelivery> allArrivals() {
    return List.copyOf(allArrivals);
  }

  /**
   * Waits until the condition is true, and fails if that takes longer than the fixture's time limit
   * for waits.
   */
  public void await(String description, BooleanSupplier condition, Supplier<?> actualState) {
    if (!becomesTrueWithin(awaitTimeout(), condition)) {
      throw new AssertionFailedError(
          "Waited "
              + awaitTimeout().toSeconds()
              + " s for "
              + description
              + "; found "
              + actualState.get());
    }
  }

  /**
   * Retries a call until it succeeds: with short timeouts, a busy machine may need several
   * attempts.
   */
  public <T> T retryUntilAnswered(String description, Supplier<T> brokerCall) {
    AtomicReference<@Nullable T> answer = new AtomicReference<>();
    AtomicReference<@Nullable TransportException> failure = new AtomicReference<>();
    await(
        description,
        () -> {
          try {
            answer.set(brokerCall.get());
          } catch (TransportException notYet) {
            failure.set(notYet);
          }
          return answer.get() != null;
        },
        failure::get);
    return Objects.requireNonNull(answer.get());
  }

  /**
   * Calls something that must not wait for a blocked resource, and returns its result. If the call
   * waits all the same, the resource is released after the fixture's time limit for waits, and the
   * test fails. A call that does not wait returns long before that, however slow the machine is.
   */
  public <T> T callExpectingNoBlock(String description, Runnable unblock, Supplier<T> call) {
    Thread caller = Thread.currentThread();
    AtomicBoolean over = new AtomicBoolean();
    CompletableFuture<Void> late =
        CompletableFuture.runAsync(
            () -> {
              if (over.compareAndSet(false, true)) {
                unblock.run();
                caller.interrupt();
              }
            },
            CompletableFuture.delayedExecutor(
                awaitTimeout().toMillis(),
                TimeUnit.MILLISECONDS,
                // The timeout action gets a new thread, so that no other test's task delays it.
                task -> new Thread(task, "let-go").start()));
    long begun = System.nanoTime();
    boolean inTime = false;
    T result;
    try {
      result = call.get();
    } finally {
      inTime = over.compareAndSet(false, true);
      if (!inTime) {
        late.join();
        Thread.interrupted();
      }
    }
    if (!inTime) {
      throw new AssertionFailedError(
          description + " waited " + awaitTimeout().toSeconds() + " s for what was held");
    }
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
    System.out.printf("[bowline] %s took %d ms%n", description, millis);
    return result;
  }

  /** Like {@link #callExpectingNoBlock}, for a call without a result. */
  public void runExpectingNoBlock(String description, Runnable unblock, Runnable call) {
    callExpectingNoBlock(
        description,
        unblock,
        () -> {
          call.run();
          return true;
        });
  }

  /** The next delivery, polled on this thread. */
  public Delivery awaitDelivery(Subscription subscription) {
    List<Delivery> one = new ArrayList<>();
    await(
        "a delivery",
        () -> one.addAll(subscription.poll(1, Duration.ofMillis(100))),
        () -> "nothing");
    return one.getFirst();
  }

  /** Polls one delivery on this thread and accepts it. */
  public void awaitAndAcceptOne(Subscription subscription) {
    if (!subscription.accept(awaitDelivery(subscription))) {
      throw new AssertionFailedError("A delivery that had just come was not ours to accept");
    }
  }

  /** Waits until the member has received these texts. */
  public void awaitTexts(RecordingGroupMember member, String... texts) {
    List<String> expected = List.of(texts);
    await(
        expected + " to arrive",
        () -> member.receivedTexts().containsAll(expected),
        member::receivedTexts);
  }

  /**
   * Waits up to the timeout for the condition, and returns whether it became true. Fails early if a
   * member's thread has failed.
   */
  public boolean becomesTrueWithin(Duration timeout, BooleanSupplier condition) {
    return Patience.holdsWithin(
        timeout,
        () -> {
          boolean held = condition.getAsBoolean();
          if (!held) {
            members.forEach(RecordingGroupMember::assertNotFailed);
          }
          return held;
        });
  }

  /**
   * Returns a handle by which the test can kill or pause the broker. Skips the test if the fixture
   * does not support that.
   */
  public BreakableBroker breakableBrokerOrSkip() {
    Assumptions.assumeTrue(fixture.breakable(), "this broker is not ours to break");
    BreakableBroker breakable = new BreakableBroker(fixture);
    brokerToHeal = breakable;
    return breakable;
  }

  /**
   * Restarts or resumes the broker, and waits until it can create topics again, so that the next
   * test can use it.
   */
  private void healAndAwaitReady(BreakableBroker broker) {
    broker.heal();
    await("the broker to make topics again", this::tryCreateTopic, () -> "that it does not");
  }

  private boolean tryCreateTopic() {
    try {
      return !createTopic(1).topic().isEmpty();
    } catch (TransportException _) {
      return false;
    }
  }

  /** Ends the faults, then closes members before their transports. */
  @Override
  public void close() {
    AssertionError problems = new AssertionError("The environment did not end well");
    members.forEach(member -> cleanups.push(member::assertNotFailed));
    BreakableBroker broker = brokerToHeal;
    if (broker != null) {
      cleanups.push(() -> healAndAwaitReady(broker));
    }
    while (!cleanups.isEmpty()) {
      try {
        cleanups.pop().run();
      } catch (RuntimeException | AssertionError problem) {
        problems.addSuppressed(problem);
      }
    }
    if (problems.getSuppressed().length > 0) {
      throw problems;
    }
  }
}
