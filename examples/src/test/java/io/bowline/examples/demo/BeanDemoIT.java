// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class BeanDemoIT {
  @Test
  void aBeanServiceThatEndsUnexpectedlyIsAnErrorAndNotALoss() throws Exception {
    String[] args = {Servers.kafka().address(), "--orders", "30000"};
    CompletableFuture<Integer> status =
        CompletableFuture.supplyAsync(() -> BeanDemo.run("kafka", args));
    Patience.until("the bean service", () -> beanService().isPresent());

    beanService().orElseThrow().destroyForcibly();

    assertEquals(2, status.get(Patience.limit().toMillis(), MILLISECONDS));
  }

  @Test
  void everyOrderIsDeductedOnceOnMongoDb() {
    String[] args = {
      Servers.kafka().address(), "--orders", "1500", "--database", Servers.mongoDb().address()
    };
    assertEquals(0, BeanDemo.run("kafka", args));
  }

  private static Optional<ProcessHandle> beanService() {
    return ProcessHandle.current().children().filter(BeanDemoIT::isBeanService).findAny();
  }

  private static boolean isBeanService(ProcessHandle child) {
    List<String> arguments = child.info().arguments().map(List::of).orElse(List.of());
    return arguments.contains(ObservedBeanService.class.getName());
  }
}
