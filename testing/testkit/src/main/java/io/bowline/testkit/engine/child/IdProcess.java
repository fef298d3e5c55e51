// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import io.bowline.id.IdsUnavailable;
import io.bowline.id.MessageIds;
import io.bowline.testkit.IdsAcrossProcesses.Opener;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The main class of a process that creates ids. It writes each one to a file, and prints at
 * intervals how many there are. If none is available it retries. It ends gracefully after {@link
 * ChildJvm#stopGracefully}, and at once when its standard input ends.
 */
public final class IdProcess {
  private static final int IDS_PER_BATCH = 100;
  private static final long BATCH_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final IdProcessSettings settings;
  private final ParentProcessChannel parent;
  private final CountDownLatch stopRequested = new CountDownLatch(1);

  private IdProcess(IdProcessSettings settings, ParentProcessChannel parent) {
    this.settings = settings;
    this.parent = parent;
  }

  /** Generates ids until this process is asked to stop, is killed, or its parent has ended. */
  public static void main(String[] arguments) throws Exception {
    ParentProcessChannel parent = ParentProcessChannel.takeOverStandardStreams();
    IdProcess process = new IdProcess(IdProcessSettings.read(parent.input()), parent);
    Thread drawing = new Thread(process::generateIds, "drawing");
    drawing.start();
    if (parent.awaitStopRequest()) {
      process.stopRequested.countDown();
      drawing.join();
    }
    Runtime.getRuntime().halt(0);
  }

  private void generateIds() {
    try (BufferedWriter file = Files.newBufferedWriter(settings.outputFile())) {
      MessageIds ids = openIdsWithRetries();
      parent.reportReady();
      long drawn = 0;
      while (stopRequested.getCount() > 0 && drawn < settings.maxIds()) {
        drawn += writeIdBatch(ids, file);
        file.flush();
        parent.reportProgress(drawn);
        LockSupport.parkNanos(BATCH_PAUSE_NANOS);
      }
      stopRequested.await();
      if (ids instanceof AutoCloseable open) {
        open.close();
      }
    } catch (Exception failure) {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  private MessageIds openIdsWithRetries() throws ReflectiveOperationException {
    Opener opener = ParentProcessChannel.newInstance(settings.openerClassName(), Opener.class);
    Clock clock = Clock.offset(Clock.systemUTC(), Duration.ofMillis(settings.clockSkewMillis()));
    while (true) {
      try {
        return opener.open(settings.storeAddress(), settings.sharedGeneratorName(), clock);
      } catch (IdsUnavailable _) {
        LockSupport.parkNanos(100 * BATCH_PAUSE_NANOS);
      }
    }
  }

  private static int writeIdBatch(MessageIds ids, BufferedWriter file) throws IOException {
    int drawn = 0;
    try {
      while (drawn < IDS_PER_BATCH) {
        String id = ids.next();
        file.write(id);
        file.write('\n');
        drawn++;
      }
    } catch (IdsUnavailable _) {
      LockSupport.parkNanos(10 * BATCH_PAUSE_NANOS);
    } catch (RuntimeException trouble) {
      // Ids are unavailable for now, for example because a paused process has locked a row of
      // the store. This process tries again after a pause.
      System.err.println(trouble);
      LockSupport.parkNanos(10 * BATCH_PAUSE_NANOS);
    }
    return drawn;
  }
}
