// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static io.bowline.testkit.simulation.Proxies.ALL;
import static io.bowline.testkit.simulation.Proxies.replacing;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.bowline.attempt.AttemptStore;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.HandlerInterceptor;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.dedupe.DedupeStore;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.telemetry.Telemetry;
import io.bowline.testkit.memory.InMemoryAttemptStore;
import io.bowline.testkit.memory.InMemoryDedupeStore;
import io.bowline.testkit.simulation.Partner.Job;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.Connected;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Consumers with a set of {@link Feature}s, and their stores. It checks each call that begins. */
final class CombinationGroup {
  static final String NAME = "group";
  static final String PARKING = "orders.parked";
  static final int BATCH = 20;
  static final Retry RETRY = Retry.attempts(30).backoff(ofMillis(200), ofSeconds(2));

  private static final int PER_SECOND = 50;

  final List<Member> members = new ArrayList<>();
  final GapStore gaps = new InMemoryGapStore();
  final MeterRegistry meters = new SimpleMeterRegistry();
  final StoredKeys stored;
  private final RetryStore retries;
  private final AttemptStore attempts = new InMemoryAttemptStore();
  private final DedupeStore dedupe = new InMemoryDedupeStore();
  private final CombinationScenario scenario;
  private final VirtualTimeScheduler time;
  private final SimulationLedger ledger;
  private final Partner partner;
  private int starts;

  /** The reported gaps; null until the broker loses messages. */
  @Nullable List<Gap> alarms;

  CombinationGroup(CombinationScenario scenario) {
    this.scenario = scenario;
    time = scenario.time;
    ledger = scenario.ledger;
    partner = scenario.partner;
    ledger.setMessageStoredListener(this::noteCopy);
    RetryStore store = new InMemoryRetryStore(scenario.broker.machine().newClock());
    stored = store.keys(SimulatedBroker.TOPIC, NAME);
    RetryQueues queues = store.queues(SimulatedBroker.TOPIC, NAME);
    RetryQueues watched =
        replacing(
            RetryQueues.class,
            queues,
            "append",
            (values, original) -> {
              for (Object append : (List<?>) values[2]) {
                ((RetryQueues.Append) append)
                    .messages()
                    .forEach(row -> excused(row.id()).stored = true);
              }
              return original.call();
            });
    retries = replacing(RetryStore.class, store, "queues", (_, _) -> watched);
  }

  private Job excused(String id) {
    ledger.allowWithoutEffect(id);
    return partner.job(id);
  }

  /** A client that knows the backlog. */
  private Transport client(SimulatedMachine machine) {
    BrokerAdmin admin =
        replacing(
            BrokerAdmin.class,
            null,
            "backlog",
            (_, _) ->
                Backlog.ofAll(
                    SimulatedBroker.TOPIC,
                    NAME,
                    scenario.broker.unacceptedCount(),
                    Backlog.Quality.EXACT));
    Transport client =
        replacing(Transport.class, scenario.client(machine), "admin", (_, _) -> admin);

    return replacing(
        Transport.class,
        client,
        "subscribe",
        (_, original) ->
            replacing(
                Subscription.class, (Subscription) original.call(), "poll", this::pollLonger));
  }

  private void noteCopy(Outgoing message) {
    if (message.topic().equals(PARKING)) {
      excused(message.messageId()).shed = true;
    } else if (message.topic().equals(SimulatedBroker.DEAD_LETTER_TOPIC)) {
      partner.job(message.messageId()).deadLettered = true;
    } else if (message.headers().containsKey(DeadLetterHeaders.REPLAY_FOR)) {
      ledger.allowWithoutEffect(message.messageId());
    } else if (scenario.has(Feature.ORDER_PER_LANE)
        && !message.headers().containsKey(Watermark.HEADER)) {
      partner.keepInOrder(message.lane(), message.messageId());
    }
  }

  /** Longer waits spare the simulation most of its thread switches. */
  private Object pollLonger(Object[] values, Callable<Object> poll) throws Exception {
    Duration timeout = (Duration) values[values.length - 1];
    values[values.length - 1] =
        timeout.isZero() ? timeout : timeout.plus(time.randomDurationUpTo(300));
    return poll.call();
  }

  private ConsumerBuilder with(Feature feature, ConsumerBuilder builder, Member member) {
    return switch (feature) {
      case ONE_HANDLER -> builder.concurrency(1);
      case SMALL_MEMORY -> builder.maxInMemory(240, 64 << 20);
      case SMALL_SPAN -> builder.maxSpan(100);
      case INTERCEPTOR -> builder.intercept(HandlerInterceptor.mdc());
      case ORDER_PER_LANE -> builder.orderPerLane();
      case TAGS -> builder.tags("wanted", "unwanted");
      case FILTER -> builder.filter(message -> !message.tag().orElseThrow().equals("unwanted"));
      case FATAL_CLASSES -> builder.fatal(IllegalArgumentException.class);
      case DEAD_LETTERS -> builder.deadLetters(SimulatedBroker.DEAD_LETTER_TOPIC);
      case PARK_KEY -> builder.parkKey();
      case ATTEMPT_STORE -> builder.attempts(attempts);
      case RETRY_STORE -> builder.retryStore(member.retryStore(), ofMillis(500));
      case SMALL_RETRY_STORE -> builder.maxStored(5, 10);
      case DRAIN_RETRY_STORE -> builder.drainRetryStore(member.retryStore());
      case DEDUPE -> builder.dedupe(dedupe);
      case GAP_STORE -> builder.gapStore(member.linked(GapStore.class, gaps)).onGap(this::alarm);
      case RATE_LIMIT -> builder.rateLimit(PER_SECOND);
      case CIRCUIT_BREAKER ->
          builder.circuitBreaker(CircuitBreaker.after(6).backoff(ofMillis(300), ofSeconds(8)));
      case BACKLOG_ALARM -> builder.onBacklog(BacklogPolicy.above(30), _ -> {});
      case SHED ->
          builder.shed(
              BacklogPolicy.above(30), message -> message.key().orElse("").endsWith("7"), PARKING);
      case ASYNC,
          BATCHES,
          BATCHES_ACROSS_KEYS,
          TWO_MEMBERS,
          METRICS,
          OBSERVATIONS,
          GROWTH,
          INBOX,
          VERSION_GUARD ->
          builder;
    };
  }

  private void alarm(Gap gap) {
    if (alarms == null) {
      ledger.recordViolation("a false alarm: " + gap);
    } else {
      alarms.add(gap);
    }
  }

  private Telemetry telemetry() {
    Telemetry telemetry =
        scenario.has(Feature.METRICS) ? Telemetry.NONE.meters(meters) : Telemetry.NONE;
    ObservationRegistry registry = ObservationRegistry.create();
    registry.observationConfig().observationHandler(_ -> true);
    return scenario.has(Feature.OBSERVATIONS) ? telemetry.observations(registry) : telemetry;
  }

  /** Starts one more member, and returns when it has joined. */
  void start() {
    Member member = new Member();
    members.add(member);
    scenario.runOn(member.machine, member::join);
  }

  List<ReliableConsumer> consumers() {
    return members.stream().map(Member::consumer).toList();
  }

  /** One process of the group. */
  final class Member {
    final SimulatedMachine machine = scenario.machine("c" + starts++);
    private final ModelInbox inbox =
        new ModelInbox(scenario.has(Feature.VERSION_GUARD), this::handle, () -> this.cutOff);
    private final Set<String> runningKeys = new HashSet<>();

    /** When the calls of the last 200 ms began. */
    private final Deque<Long> recent = new ArrayDeque<>();

    private @Nullable ReliableConsumer consumer;

    /** Whether it cannot reach its inbox, its gap store and its retry store. */
    boolean cutOff;

    int joins;

    /** A store as this member reaches it. */
    private <T> T linked(Class<T> type, T store) {
      return replacing(
          type,
          store,
          ALL,
          (_, original) -> {
            if (cutOff) {
              throw new IllegalStateException("The database is cut off");
            }
            return original.call();
          });
    }

    private RetryStore retryStore() {
      RetryStore linked =
          replacing(
              RetryStore.class,
              retries,
              "queues",
              (_, original) -> linked(RetryQueues.class, (RetryQueues) original.call()));
      return replacing(
          RetryStore.class, linked, "keys", (_, _) -> linked(StoredKeys.class, stored));
    }

    ReliableConsumer consumer() {
      return Objects.requireNonNull(consumer);
    }

    private void join() {
      Transport counted =
          replacing(
              Transport.class,
              client(machine),
              "subscribe",
              (_, original) -> {
                joins++;
                return original.call();
              });
      Connected connected = scenario.connected(counted, machine).telemetry(telemetry());
      ConsumerBuilder builder =
          new ConsumerBuilder(connected, SimulatedBroker.TOPIC, NAME)
              .concurrency(4)
              .retry(RETRY)
              .stuckAfter(ofSeconds(5))
              .lagEvery(ofSeconds(1));
      for (Feature feature : scenario.features) {
        builder = with(feature, builder, this);
      }
      BatchHandler batches = partner.skipsDuplicates ? inbox : this::handle;
      if (scenario.has(Feature.ASYNC)) {
        consumer = builder.startAsync(message -> handleLater(List.of(message)));
      } else if (scenario.has(Feature.BATCHES)) {
        consumer = builder.startBatches(BATCH, batches);
      } else if (scenario.has(Feature.BATCHES_ACROSS_KEYS)) {
        consumer = builder.startBatchesAcrossKeys(BATCH, batches);
      } else {
        consumer =
            builder.start(partner.skipsDuplicates ? inbox : message -> handle(List.of(message)));
      }
    }

    private void handle(List<Received> messages) throws Exception {
      begin(messages);
      machine.sleepInVirtualTime(partner.latency());
      end(messages);
    }

    private CompletableFuture<Boolean> handleLater(List<Received> messages) {
      begin(messages);
      CompletableFuture<Boolean> stage = new CompletableFuture<>();
      time.schedule(
          machine,
          partner.latency(),
          () -> {
            try {
              end(messages);
              stage.complete(true);
            } catch (Exception failure) {
              stage.completeExceptionally(failure);
            }
          });
      return stage;
    }

    private void begin(List<Received> messages) {
      machine.throwIfCrashed();
      ledger.logEvent(machine.name, "begins " + messages.stream().map(Received::id).toList());
      if (consumer != null && consumer.isPaused()) {
        ledger.recordViolation("a call starts during a pause");
      }
      recent.add(time.nowNanos());
      recent.removeIf(began -> time.nowNanos() - began >= ofMillis(200).toNanos());
      // The burst adds the calls of 100 ms.
      if (scenario.has(Feature.RATE_LIMIT) && recent.size() > PER_SECOND * 3 / 10) {
        ledger.recordViolation("a call starts beyond the rate");
      }
      for (String key : keys(messages)) {
        if (!runningKeys.add(key)) {
          ledger.recordViolation("two calls at once have " + key);
        }
      }
    }

    private void end(List<Received> messages) throws Exception {
      keys(messages).forEach(runningKeys::remove);
      partner.answer(machine.name, messages);
    }

    private List<String> keys(List<Received> messages) {
      if (scenario.has(Feature.ORDER_PER_LANE)) {
        return List.of("lane " + messages.getFirst().origin().lane());
      }
      return messages.stream().flatMap(message -> message.key().stream()).distinct().toList();
    }
  }
}
