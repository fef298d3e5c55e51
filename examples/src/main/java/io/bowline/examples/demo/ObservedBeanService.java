// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import io.bowline.Bowline;
import io.bowline.consumer.HandleContext;
import io.bowline.examples.beans.DeductBeans;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.io.IOException;
import java.io.OutputStream;
import java.sql.SQLException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The main class of the bean service's process. It reports each delivery on standard output, after
 * its commit and before its acknowledgement, and ends when its standard input is closed.
 *
 * <p>A crash causes a duplicate only between those two steps, which are milliseconds apart. So the
 * service that is to be killed stops there, from a given delivery on.
 */
public final class ObservedBeanService implements ObservationHandler<HandleContext> {
  static final String DELIVERED = "delivered ";
  static final String WAITS_FOR_KILL = "waits for the kill";

  private final AtomicLong deliveriesUntilStop;

  private ObservedBeanService(long stopAt) {
    deliveriesUntilStop = new AtomicLong(stopAt);
  }

  /**
   * Arguments: the broker's address, the id of the run, the database's address, and the number of
   * the first delivery that is not acknowledged.
   */
  public static void main(String[] args) throws IOException, SQLException {
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(new ObservedBeanService(Long.parseLong(args[3])));
    try (Shop shop = Shop.connect(args[2], new DemoRun(args[1]));
        Bowline bowline =
            Bowline.at(args[0])
                .connectTimeout(BeanDemo.CONNECT_TIMEOUT)
                .observations(registry)
                .connect()) {
      shop.startBeanService(bowline);
      System.in.transferTo(OutputStream.nullOutputStream());
    }
  }

  @Override
  public boolean supportsContext(Observation.Context context) {
    return context instanceof HandleContext call && call.step() == HandleContext.Step.PROCESS;
  }

  @Override
  public void onStop(HandleContext call) {
    if (call.getError() != null) {
      return;
    }
    System.out.println(DELIVERED + call.message().body(DeductBeans.JSON).trade());
    if (deliveriesUntilStop.decrementAndGet() <= 0) {
      System.out.println(WAITS_FOR_KILL);
      try {
        new Semaphore(0).acquire();
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
