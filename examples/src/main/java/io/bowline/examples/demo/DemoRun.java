// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import io.bowline.examples.beans.BeanService;
import io.bowline.examples.beans.DeductBeans;
import io.bowline.examples.support.Order;
import io.bowline.message.Message;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The names of one run of the demo. They contain its id, so that runs on the same broker and
 * database do not meet.
 */
record DemoRun(String id) {
  static final int USERS = 500;

  static DemoRun withNewId() {
    return new DemoRun(Long.toString(System.nanoTime(), 36));
  }

  /** The name of the topic, and of the outbox. */
  String topic() {
    return "beans.deduct." + id;
  }

  TopicSpec spec() {
    return TopicSpec.of(topic()).groups(BeanService.GROUP).deadLetters(topic() + ".dead");
  }

  /** What the name of each user ends with. */
  String userSuffix() {
    return "@" + id;
  }

  List<String> users() {
    return IntStream.range(0, USERS).mapToObj(i -> Order.userName(i) + userSuffix()).toList();
  }

  Message toMessage(DeductBeans order) {
    return Message.to(topic()).key(order.user()).body(order, DeductBeans.JSON);
  }
}
