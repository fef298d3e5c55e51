// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The main class of a member in its own process. It reads its settings from standard input, prints
 * what it received and settled, and ends when standard input ends, so that it never outlives its
 * test.
 */
final class MemberProcess {
  static final String RECEIVED_PREFIX = "got ";
  static final String SETTLED_PREFIX = "settled ";
  private static final Duration POLL_WAIT = Duration.ofMillis(200);

  private final MemberProcessSettings settings;
  private final ParentProcessChannel parent;
  private int acceptsLeft;

  private MemberProcess(MemberProcessSettings settings, ParentProcessChannel parent) {
    this.settings = settings;
    this.parent = parent;
    this.acceptsLeft = settings.deliveriesToAccept();
  }

  /** Runs until it is killed, or standard input ends. */
  public static void main(String[] arguments) throws IOException {
    ParentProcessChannel parent = ParentProcessChannel.takeOverStandardStreams();
    MemberProcessSettings settings = MemberProcessSettings.read(parent.input());
    Thread watch =
        new Thread(
            () -> {
              parent.awaitStopRequest();
              Runtime.getRuntime().halt(0);
            },
            "parent-watch");
    watch.setDaemon(true);
    watch.start();
    new MemberProcess(settings, parent).runPollLoop();
  }

  private void runPollLoop() {
    try (Transport transport = Transports.open(settings.config());
        Subscription subscription = transport.subscribe(settings.spec(), new IgnoringListener())) {
      parent.reportReady();
      while (!Thread.currentThread().isInterrupted()) {
        pollAndReport(subscription);
      }
    }
  }

  private void pollAndReport(Subscription subscription) {
    List<String> accepted = new ArrayList<>();
    for (Delivery delivery : subscription.poll(10, POLL_WAIT)) {
      String text = new String(delivery.body(), UTF_8);
      parent.print(RECEIVED_PREFIX + text);
      if (acceptsLeft > 0 && subscription.accept(delivery)) {
        acceptsLeft--;
        accepted.add(text);
      }
    }
    if (!accepted.isEmpty()) {
      subscription.poll(0, Duration.ZERO);
      accepted.forEach(text -> parent.print(SETTLED_PREFIX + text));
    }
  }
}
