// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.id.IdsUnavailable;
import io.bowline.id.MessageIds;
import io.bowline.testkit.IdsAcrossProcesses.Opener;
import java.io.BufferedWriter;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The main class of a process that creates ids. It writes each one to a file, and prints at
 * intervals how many there are. If none is available it retries. It ends in order after {@link
 * #LEAVE}, and at once when its standard input ends.
 */
public final class IdProcess {
  public static final int LEAVE = 'l';
  public static final String DREW = "drew ";

  private static final int AT_ONCE = 100;
  private static final long PAUSE = TimeUnit.MILLISECONDS.toNanos(2);

  private final IdSettings settings;
  private final PrintStream out;
  private final CountDownLatch leaving = new CountDownLatch(1);

  private IdProcess(IdSettings settings, PrintStream out) {
    this.settings = settings;
    this.out = out;
  }

  /** Runs until it receives {@link #LEAVE}, is killed, or its parent has ended. */
  public static void main(String[] arguments) throws Exception {
    PrintStream out = new PrintStream(System.out, true, UTF_8);
    System.setOut(System.err);
    DataInputStream in = new DataInputStream(System.in);
    IdProcess process = new IdProcess(IdSettings.read(in), out);
    Thread drawing = new Thread(process::draw, "drawing");
    drawing.start();
    if (in.read() == LEAVE) {
      process.leaving.countDown();
      drawing.join();
    }
    Runtime.getRuntime().halt(0);
  }

  private void draw() {
    try (BufferedWriter file = Files.newBufferedWriter(settings.file())) {
      MessageIds ids = open();
      out.println(ChildJvm.JOINED);
      long drawn = 0;
      while (leaving.getCount() > 0 && drawn < settings.most()) {
        drawn += some(ids, file);
        file.flush();
        out.println(DREW + drawn);
        LockSupport.parkNanos(PAUSE);
      }
      leaving.await();
      if (ids instanceof AutoCloseable open) {
        open.close();
      }
    } catch (Exception failure) {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  private MessageIds open() throws ReflectiveOperationException {
    Opener opener =
        Class.forName(settings.opener())
            .asSubclass(Opener.class)
            .getDeclaredConstructor()
            .newInstance();
    Clock clock = Clock.offset(Clock.systemUTC(), Duration.ofMillis(settings.skewMillis()));
    while (true) {
      try {
        return opener.open(settings.address(), settings.name(), clock);
      } catch (IdsUnavailable notYet) {
        LockSupport.parkNanos(100 * PAUSE);
      }
    }
  }

  private static int some(MessageIds ids, BufferedWriter file) throws IOException {
    int drawn = 0;
    try {
      while (drawn < AT_ONCE) {
        String id = ids.next();
        file.write(id);
        file.write('\n');
        drawn++;
      }
    } catch (IdsUnavailable notNow) {
      LockSupport.parkNanos(10 * PAUSE);
    } catch (
        RuntimeException trouble) { // as of a store whose row a process holds that stands still
      System.err.println(trouble);
      LockSupport.parkNanos(10 * PAUSE);
    }
    return drawn;
  }
}
