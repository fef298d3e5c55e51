// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.message.Message;
import io.bowline.producer.BatchResult;
import io.bowline.producer.Order;
import io.bowline.producer.Outcome;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendContext;
import io.bowline.producer.SendReport;
import io.bowline.producer.SendResult;
import io.bowline.producer.engine.lane.KeyOptions;
import io.bowline.producer.engine.lane.LaneSender;
import io.bowline.producer.engine.lane.SendDispatcher;
import io.bowline.producer.engine.lane.Stamping;
import io.bowline.producer.engine.lane.TopicLanes;
import io.bowline.producer.engine.metrics.SendMeters;
import io.bowline.producer.engine.metrics.SendObservations;
import io.bowline.producer.engine.watermark.SendProgress;
import io.bowline.retry.SteadyClock;
import io.bowline.sequence.KeySequences;
import io.bowline.transport.Connected;
import io.bowline.transport.Receipt;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The producer: admits messages and waits for them at the end; lanes and transport decide
 * everything else. Futures complete on a thread of their own, so that dependent stages block no
 * message.
 */
public final class SendEngine implements ReliableProducer {
  private static final Logger log = LoggerFactory.getLogger(SendEngine.class);
  private static final String EARLIER = "an earlier message of its batch could not be taken";
  private static final String INTERRUPTED =
      "its thread was interrupted before the message was handed over";

  /** How often overdue sends are searched. */
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long a closing waits for results that are being recorded. */
  private static final Duration LAST_WORDS = Duration.ofSeconds(5);

  private final ProducerSettings settings;
  private final SteadyClock clock;
  private final SendThreads threads;
  private final SendMeters meters;
  private final SendFactory factory;
  private final SendAdmission admission;
  private final SendOutcomes outcomes;
  private final TopicLanes topics;
  private final SendProgress progress;

  /** Null if lanes count the numbers of keys themselves. */
  private final @Nullable KeySequencer sequencing;

  private final ProducerInstance instance;
  private final AtomicBoolean watching = new AtomicBoolean();
  private volatile boolean abandoning;

  public SendEngine(Connected broker, ProducerSettings settings, ProducerInstance instance) {
    this.settings = settings;
    clock = broker.machine().clock();
    threads = new SendThreads(broker.machine(), settings.source());
    meters = new SendMeters(broker.telemetry(), settings.source());
    SendWindow window = new SendWindow(settings.window());
    meters.inFlight(window::messages, window::bytes);
    meters.window(settings.window().messages(), settings.window().bytes());
    admission = new SendAdmission(broker.state(), window, clock, settings, meters);
    outcomes =
        new SendOutcomes(
            window,
            new BatchingExecutor<>(threads.completions(), PendingSend::complete),
            clock,
            meters);
    SendContext.Sender sender = new SendContext.Sender(broker.system(), settings.source());
    factory =
        new SendFactory(
            settings, clock, new SendObservations(broker.telemetry(), sender), outcomes);
    this.instance = instance;
    Transport transport = broker.transport();
    SendDispatcher dispatcher =
        new SendDispatcher(broker, new Stamping(instance), outcomes, threads);
    boolean pipelined =
        transport.keepsStrictOrder()
            || (settings.order() == Order.PIPELINED && transport.keepsPipelinedOrder());
    KeySequences sequences = settings.sequences();
    KeyOptions keys = new KeyOptions(pipelined ? Integer.MAX_VALUE : 1, sequences != null);
    topics = new TopicLanes(transport, dispatcher, threads, keys);
    sequencing =
        sequences == null
            ? null
            : new KeySequencer(sequences, settings.source(), admission, this::reject);
    progress = new SendProgress(settings, instance.epoch(), topics, threads, clock);
    progress.start();
    log.info("Producer {} opened, epoch {}", instance.source(), Long.toHexString(instance.epoch()));
  }

  @Override
  public CompletableFuture<Receipt> send(Message message) {
    PendingSend send = factory.named(message);
    if (send.failure == null) {
      enter(send, send.began);
    }
    return send.future;
  }

  @Override
  public CompletableFuture<BatchResult> sendAll(List<Message> messages) {
    long start = clock.nanos();
    List<PendingSend> sends = factory.named(messages, start);
    List<PendingSend> run = new ArrayList<>();
    boolean room = true;
    for (PendingSend send : sends) {
      if (send.failure != null) {
        room = false;
      } else if (!room) {
        room = notEntered(send, EARLIER);
      } else {
        room = sequencing == null ? enter(send, start) : join(run, send, start, sequencing);
      }
    }
    if (sequencing != null) {
      sequencing.offer(run, start);
    }
    return CompletableFuture.allOf(futures(sends))
        .handle((done, failure) -> new BatchResult(results(sends)));
  }

  /**
   * Collects messages of a batch that find room at once, so that their numbers are assigned
   * together.
   */
  private boolean join(List<PendingSend> run, PendingSend send, long start, KeySequencer numbers) {
    if (run.size() == KeySequences.MOST_AT_ONCE || !admission.enterNow(send.size)) {
      boolean offered =
          numbers.offer(run, start); // its messages hold the room that this one waits for
      run.clear();
      boolean entered = offered ? awaitRoom(send, start) : notEntered(send, EARLIER);
      if (!entered) {
        return false;
      }
    }
    LaneSender lane = begin(send, start);
    if (lane != null) {
      send.lane = lane;
      run.add(send);
    }
    return true;
  }

  private static CompletableFuture<?>[] futures(List<PendingSend> sends) {
    return sends.stream().map(send -> send.future).toArray(CompletableFuture<?>[]::new);
  }

  private static List<SendResult> results(List<PendingSend> sends) {
    return sends.stream().map(PendingSend::result).toList();
  }

  /**
   * Admits a message or rejects it; false if it was rejected before it had a place in the window.
   */
  private boolean enter(PendingSend send, long start) {
    if (!awaitRoom(send, start)) {
      return false;
    }
    LaneSender lane = begin(send, start);
    if (lane != null && sequencing != null && send.key != null) {
      send.lane = lane;
      sequencing.offer(List.of(send), start);
    } else if (lane != null) {
      lane.offer(send);
    }
    return true;
  }

  private boolean awaitRoom(PendingSend send, long start) {
    String refusal;
    try {
      refusal = admission.enter(send.size, start);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      refusal = INTERRUPTED;
    }
    return refusal == null || notEntered(send, refusal);
  }

  /** Finds the lane of a message that has its place in the window; null if it is rejected. */
  private @Nullable LaneSender begin(PendingSend send, long start) {
    outcomes.unresolved.add(send);
    watch();
    if (abandoning) {
      abandon(send);
      return null;
    }
    return laneOf(send, start);
  }

  private boolean notEntered(PendingSend send, String why) {
    outcomes.notEntered(send, send.failure(Outcome.REJECTED, why, null));
    return false;
  }

  private @Nullable LaneSender laneOf(PendingSend send, long start) {
    try {
      LaneSender known = topics.known(send);
      return known == null ? topics.find(send, admission.left(start)) : known;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      reject(send, INTERRUPTED, null);
    } catch (TransportException unreachable) {
      reject(send, "its topic could not be looked up", unreachable);
    }
    return null;
  }

  private void reject(PendingSend send, String why, @Nullable Throwable cause) {
    outcomes.failed(send, send.failure(Outcome.REJECTED, why, cause));
  }

  /** Searches for sends that a transport never answered, while any are in flight. */
  private void watch() {
    if (!watching.get() && watching.compareAndSet(false, true)) {
      threads.after(CHECK_INTERVAL_NANOS, this::failOverdue);
    }
  }

  private void failOverdue() {
    long overdue = SteadyClock.nanos(settings.confirmTimeout().multipliedBy(3).dividedBy(2));
    long begunBefore = clock.nanos() - overdue;
    for (PendingSend send : outcomes.open()) {
      LaneSender lane = send.lane;
      if (lane != null) {
        lane.giveUpOverdue(send, begunBefore);
      }
    }
    watching.set(false);
    if (outcomes.window.messages() > 0) {
      watch();
    }
  }

  @Override
  public List<String> flush(Duration timeout) {
    List<PendingSend> open = outcomes.open();
    try {
      CompletableFuture.allOf(futures(open)).get(SteadyClock.nanos(timeout), TimeUnit.NANOSECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException unconfirmed) {
      log.debug("A flush ended with sends that are not confirmed", unconfirmed);
    }
    return open.stream().filter(send -> send.unresolved).map(send -> send.id).toList();
  }

  @Override
  public void retryNow() {
    threads.hurry();
  }

  @Override
  public void close() {
    close(settings.deadline());
  }

  @Override
  public SendReport close(Duration timeout) {
    outcomes.window.close();
    Set<PendingSend> closing = new LinkedHashSet<>(outcomes.open());
    boolean all = outcomes.window.awaitEmpty(timeout);
    abandoning = true; // before the look at what is unresolved: what comes later sees this
    List<PendingSend> rest = outcomes.open();
    closing.addAll(rest);
    rest.forEach(this::abandon);
    progress.end(timeout.compareTo(LAST_WORDS) < 0 ? timeout : LAST_WORDS);
    topics.close();
    if (!all) {
      outcomes.window.awaitEmpty(LAST_WORDS);
    }
    SendReport report = outcomes.report(results(List.copyOf(closing)));
    if (threads.close(TimeUnit.SECONDS.toNanos(5))) {
      meters.close();
      instance.end();
      logClosed(report, rest.size());
    }
    return report;
  }

  private void logClosed(SendReport report, int abandoned) {
    log.info(
        "Producer {} closed: {} confirmed, {} rejected, {} unknown; {} of them given up by closing",
        settings.source(),
        report.confirmed(),
        report.rejected(),
        report.unknown(),
        abandoned);
  }

  /**
   * Ends the send before it asks for the state, so that its lane cannot hand it over in between.
   */
  private void abandon(PendingSend send) {
    if (outcomes.unresolved.remove(send)) {
      LaneSender lane = send.lane;
      Outcome outcome = lane == null ? Outcome.REJECTED : lane.abandoned(send);
      outcomes.ended(send, send.failure(outcome, "the producer was closed meanwhile", null));
    }
  }
}
