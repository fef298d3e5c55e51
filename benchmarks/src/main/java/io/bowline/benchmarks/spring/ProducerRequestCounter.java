// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import java.lang.management.ManagementFactory;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/** Counts the requests of all open Kafka producers in this process, whichever library owns them. */
final class ProducerRequestCounter {
  private ProducerRequestCounter() {}

  static double count() throws JMException {
    MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
    double requests = 0;
    for (ObjectName producer :
        beans.queryNames(new ObjectName("kafka.producer:type=producer-metrics,*"), null)) {
      requests += (Double) beans.getAttribute(producer, "request-total");
    }
    return requests;
  }
}
