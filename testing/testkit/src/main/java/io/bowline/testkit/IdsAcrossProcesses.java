// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.id.MessageIds;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.engine.child.ChildJvm;
import io.bowline.testkit.engine.child.IdProcess;
import io.bowline.testkit.engine.child.IdProcessSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that ids are unique across processes: four JVMs, whose clocks differ by seconds, get ids
 * from one store while they are killed and restarted, or paused for longer than a lease. 3 such
 * faults, and 10 with {@code -Dbowline.long=true}.
 *
 * <pre>{@code
 * final class MyIdsIT extends IdsAcrossProcesses {
 *   public static final class Opening implements Opener { … }
 *   …
 * }
 * }</pre>
 */
@ExtendWith(Seed.class)
public abstract class IdsAcrossProcesses {
  private static final boolean LONG_RUN = Boolean.getBoolean("bowline.long");
  private static final int FAULT_COUNT = LONG_RUN ? 10 : 3;
  private static final int PROCESSES = 4;
  private static final long MAX_IDS_PER_PROCESS = 20_000;
  private static final long IDS_BETWEEN_FAULTS = 100;
  private static final long[] CLOCK_SKEWS_MILLIS = {0, 1_700, -2_300, 9_000, -500};
  private static final long SEED = Seed.value();

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final String sharedGeneratorName = "ids-" + UUID.randomUUID();
  private final List<RunningIdGenerator> startedProcesses = new ArrayList<>();
  private @TempDir Path idFilesFolder;

  /**
   * Opens the id generator in a child process. The implementing class must be public and have a
   * constructor without parameters.
   */
  public interface Opener {
    /**
     * Opens the id generator of this process.
     *
     * @param address the store's address
     * @param name a name that all processes share
     * @param clock the wall clock of this process
     * @throws io.bowline.id.IdsUnavailable if this is not possible now; the test tries again
     */
    MessageIds open(String address, String name, Clock clock);
  }

  /** Lets a subclass run these tests against its id generator. */
  protected IdsAcrossProcesses() {}

  /** The class that opens the id generator in each child process. */
  protected abstract Class<? extends Opener> opener();

  /** The store's address. */
  protected abstract String address();

  /** How long a process is paused: longer than its lease, if there is one. 3 s by default. */
  protected Duration standstill() {
    return Duration.ofSeconds(3);
  }

  /** A child process that generates ids, with its settings. */
  private record RunningIdGenerator(IdProcessSettings settings, ChildJvm jvm) {

    /** Waits until the process has generated more ids, unless it has reached its limit. */
    void awaitMoreIds() {
      long goal = Math.min(jvm.reportedProgress() + IDS_BETWEEN_FAULTS, settings.maxIds());
      Patience.until(
          settings + " draws more", () -> jvm.reportedProgress() >= goal, jvm::recentOutput);
    }
  }

  private RunningIdGenerator startProcess() {
    long skew = CLOCK_SKEWS_MILLIS[startedProcesses.size() % CLOCK_SKEWS_MILLIS.length];
    Path file = idFilesFolder.resolve("ids-" + startedProcesses.size());
    IdProcessSettings settings =
        new IdProcessSettings(
            opener().getName(), address(), sharedGeneratorName, skew, file, MAX_IDS_PER_PROCESS);
    RunningIdGenerator begun =
        new RunningIdGenerator(settings, ChildJvm.start(IdProcess.class, settings));
    startedProcesses.add(begun);
    return begun;
  }

  @Test
  final void idsAreUniqueAcrossKillsPausesAndRestarts() throws IOException {
    List<RunningIdGenerator> running = new ArrayList<>();
    try {
      for (int i = 0; i < PROCESSES; i++) {
        running.add(startProcess());
      }
      for (int fault = 0; fault < FAULT_COUNT; fault++) {
        running.forEach(RunningIdGenerator::awaitMoreIds);
        int victim = random.nextInt(PROCESSES);
        if (fault % 3 == 2) {
          pausePastLease(running, running.get(victim));
        } else {
          running.get(victim).jvm.kill();
          running.set(victim, startProcess());
        }
      }
      running.forEach(RunningIdGenerator::awaitMoreIds);
      running.forEach(one -> one.jvm.stopGracefully(Patience.limit()));
    } finally {
      startedProcesses.forEach(one -> one.jvm.kill());
    }
    assertIdsAreUnique();
  }

  private void pausePastLease(List<RunningIdGenerator> running, RunningIdGenerator victim) {
    victim.jvm.pause();
    long end = System.nanoTime() + standstill().toNanos();
    // Another process is replaced, so that the new one may take over the paused process's
    // lease, which expires unnoticed during the pause.
    running.get((running.indexOf(victim) + 1) % PROCESSES).jvm.kill();
    running.set((running.indexOf(victim) + 1) % PROCESSES, startProcess());
    Patience.until("it stood still for long", () -> System.nanoTime() > end);
    victim.jvm.resume();
  }

  /**
   * Checks that no id occurs twice in the files of all processes. An unfinished last line is
   * ignored, since a killed process may have written a part of an id that was never used.
   */
  private void assertIdsAreUnique() throws IOException {
    HashSet<String> ids = new HashSet<>();
    long drawn = 0;
    for (RunningIdGenerator one : startedProcesses) {
      String text = Files.readString(one.settings.outputFile());
      List<String> lines = text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
      for (String id : lines) {
        assertTrue(ids.add(id), () -> "drawn twice: " + id + ", by " + one.settings);
      }
      drawn += lines.size();
    }
    assertEquals(drawn, ids.size());
    assertTrue(drawn >= PROCESSES * IDS_BETWEEN_FAULTS, "only " + drawn + " ids were drawn");
  }
}
