// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import java.lang.management.ManagementFactory;
import java.util.List;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/** Counts the requests of Kafka's clients in this process, whichever library owns them. */
final class KafkaRequestCounter {
  private KafkaRequestCounter() {}

  /** The requests so far of the open producers and consumers. */
  static long count() throws JMException {
    MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
    double requests = 0;
    for (String kind : List.of("producer", "consumer")) {
      ObjectName clients =
          new ObjectName("kafka.%1$s:type=%1$s-metrics,client-id=*".formatted(kind));
      for (ObjectName client : beans.queryNames(clients, null)) {
        requests += (Double) beans.getAttribute(client, "request-total");
      }
    }
    return (long) requests;
  }
}
