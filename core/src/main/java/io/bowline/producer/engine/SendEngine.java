// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.message.Message;
import io.bowline.producer.BatchResult;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendContext;
import io.bowline.producer.SendReport;
import io.bowline.producer.SendResult;
import io.bowline.producer.engine.SendAdmission.Refusal;
import io.bowline.producer.engine.lane.LaneSend;
import io.bowline.producer.engine.lane.SendChecks;
import io.bowline.producer.engine.lane.SendProgress;
import io.bowline.producer.engine.lane.TopicLanes;
import io.bowline.producer.engine.metrics.SendMeters;
import io.bowline.producer.engine.metrics.SendObservations;
import io.bowline.producer.engine.send.ProducerInstance;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.producer.engine.send.SendOutcomes;
import io.bowline.producer.engine.send.SendThreads;
import io.bowline.retry.SteadyClock;
import io.bowline.sequence.KeySequences;
import io.bowline.transport.Connected;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
  private static final Refusal EARLIER =
      new Refusal("an earlier message of its batch could not be taken", false);
  private static final Refusal INTERRUPTED =
      new Refusal("its thread was interrupted before the message was handed over", false);
  private static final String NO_LOOKUP = "its topic could not be looked up";
  private static final String CLOSED = "the producer was closed meanwhile";

  /** How long a closing waits for results that are being recorded. */
  private static final Duration CLOSING_GRACE = Duration.ofSeconds(5);

  private final ProducerSettings settings;
  private final SteadyClock clock;
  private final SendThreads threads;
  private final SendMeters meters;
  private final SendFactory factory;
  private final SendAdmission admission;
  private final SendOutcomes<LaneSend> outcomes;
  private final TopicLanes topics;
  private final SendChecks checks;
  private final SendProgress progress;

  /** Null if lanes count the numbers of keys themselves. */
  private final @Nullable KeySequencer sequencing;

  private final ProducerInstance instance;
  private volatile boolean abandoning;

  /** Whether a message passed a step before its lane; if not, it is rejected. */
  private enum Admitted {
    YES,
    /** The reason concerns only its topic or lane. */
    NOT_IN_LANE,
    /** The rest of its batch is rejected too. */
    NO_MORE
  }

  public SendEngine(Connected broker, ProducerSettings settings, ProducerInstance instance) {
    this.settings = settings;
    clock = broker.machine().clock();
    threads = new SendThreads(broker.machine(), settings.source());
    meters = new SendMeters(broker.telemetry(), settings.source());
    outcomes = new SendOutcomes<>(settings.window(), threads, clock, meters);
    meters.inFlight(outcomes.window::messages, outcomes.window::bytes);
    meters.window(settings.window().messages(), settings.window().bytes());
    admission = new SendAdmission(broker.state(), outcomes.window, clock, settings, meters);
    SendContext.Sender sender = new SendContext.Sender(broker.system(), settings.source());
    factory =
        new SendFactory(
            settings, clock, new SendObservations(broker.telemetry(), sender), outcomes);
    this.instance = instance;
    topics = new TopicLanes(broker, settings, instance, outcomes, threads);
    topics.measure(meters);
    checks = new SendChecks(topics);
    KeySequences sequences = settings.sequences();
    sequencing =
        sequences == null
            ? null
            : new KeySequencer(sequences, settings.source(), admission, outcomes);
    progress = new SendProgress(settings, topics);
    progress.start();
    log.info("Producer {} opened, epoch {}", instance.source(), Long.toHexString(instance.epoch()));
  }

  @Override
  public CompletableFuture<Receipt> send(Message message) {
    LaneSend send = factory.create(message);
    if (!send.hasFailed() && findLane(send, send.began) == Admitted.YES) {
      enter(send, send.began);
    }
    return send.future();
  }

  @Override
  public CompletableFuture<BatchResult> sendAll(List<Message> messages) {
    long start = clock.nanos();
    List<LaneSend> sends = factory.create(messages, start);
    List<LaneSend> run = new ArrayList<>();
    Set<LaneSend.Lane> full = new HashSet<>();
    boolean room = true;
    for (LaneSend send : sends) {
      if (send.hasFailed()) {
        room = false;
      } else if (!room) {
        refused(send, EARLIER);
      } else {
        room = enterInBatch(send, start, run, full) != Admitted.NO_MORE;
      }
    }
    if (sequencing != null) {
      sequencing.offer(run, start);
    }
    return CompletableFuture.allOf(futures(sends))
        .handle((done, failure) -> new BatchResult(results(sends)));
  }

  /**
   * @param full the lanes in which a message of this batch found no room
   */
  private Admitted enterInBatch(
      LaneSend send, long start, List<LaneSend> run, Set<LaneSend.Lane> full) {
    Admitted found = findLane(send, start);
    if (found != Admitted.YES) {
      return found;
    }
    if (full.contains(send.lane())) {
      refused(send, EARLIER);
      return Admitted.NOT_IN_LANE;
    }
    Admitted entered = sequencing == null ? enter(send, start) : join(run, send, start, sequencing);
    if (entered == Admitted.NOT_IN_LANE) {
      full.add(send.lane());
    }
    return entered;
  }

  /**
   * Collects messages of a batch that find room at once, so that their numbers are assigned
   * together.
   */
  private Admitted join(List<LaneSend> run, LaneSend send, long start, KeySequencer numbers) {
    if (run.size() == KeySequences.MOST_AT_ONCE || !admission.enterNow(send)) {
      // First, since its messages hold the room that this one waits for.
      boolean offered = numbers.offer(run, start);
      run.clear();
      Admitted entered = offered ? awaitRoom(send, start) : refused(send, EARLIER);
      if (entered != Admitted.YES) {
        return entered;
      }
    }
    if (begin(send)) {
      run.add(send);
    }
    return Admitted.YES;
  }

  private static CompletableFuture<?>[] futures(List<LaneSend> sends) {
    return sends.stream().map(LaneSend::future).toArray(CompletableFuture<?>[]::new);
  }

  private static List<SendResult> results(List<LaneSend> sends) {
    return sends.stream().map(LaneSend::result).toList();
  }

  /** Finds the lane of a message, or rejects it. A slow lookup holds no place in the window. */
  private Admitted findLane(LaneSend send, long start) {
    try {
      if (!topics.routeNow(send)) {
        Refusal refusal = admission.awaitLookup(start);
        if (refusal != null) {
          return refused(send, refusal);
        }
        topics.route(send, admission.left(start));
      }
      return Admitted.YES;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return refused(send, INTERRUPTED);
    } catch (TransportException unreachable) {
      outcomes.notEntered(send, NO_LOOKUP, unreachable);
      return Admitted.NOT_IN_LANE;
    }
  }

  /** Passes a message to its lane, or rejects it. */
  private Admitted enter(LaneSend send, long start) {
    Admitted entered = awaitRoom(send, start);
    if (entered == Admitted.YES && begin(send)) {
      if (sequencing != null && send.key != null) {
        sequencing.offer(List.of(send), start);
      } else {
        send.lane().offer(send);
      }
    }
    return entered;
  }

  private Admitted awaitRoom(LaneSend send, long start) {
    try {
      Refusal refusal = admission.enter(send, start);
      return refusal == null ? Admitted.YES : refused(send, refusal);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return refused(send, INTERRUPTED);
    }
  }

  /** Registers a message that has its place in the window; false if the closing rejects it. */
  private boolean begin(LaneSend send) {
    outcomes.entered(send);
    checks.start();
    if (abandoning) {
      abandon(send);
      return false;
    }
    return true;
  }

  private Admitted refused(LaneSend send, Refusal refusal) {
    outcomes.notEntered(send, refusal.why(), null);
    return refusal.ofLane() ? Admitted.NOT_IN_LANE : Admitted.NO_MORE;
  }

  @Override
  public List<String> flush(Duration timeout) {
    List<LaneSend> open = outcomes.open();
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
    Set<LaneSend> closing = new LinkedHashSet<>(outcomes.open());
    boolean all = outcomes.window.awaitEmpty(timeout);
    abandoning = true; // before listing the open sends: any that enters later sees this
    List<LaneSend> rest = outcomes.open();
    closing.addAll(rest);
    rest.forEach(this::abandon);
    progress.end(timeout.compareTo(CLOSING_GRACE) < 0 ? timeout : CLOSING_GRACE);
    topics.close();
    if (!all) {
      outcomes.window.awaitEmpty(CLOSING_GRACE);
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
  private void abandon(LaneSend send) {
    outcomes.failed(send, () -> send.failure(send.lane().abandoned(send), CLOSED, null));
  }
}
