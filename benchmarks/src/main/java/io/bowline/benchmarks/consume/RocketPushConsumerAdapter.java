// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.servers.RocketBenchmarkBroker;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;

/** RocketMQ's own PushConsumer with default settings. */
final class RocketPushConsumerAdapter {
  private static final ClientServiceProvider CLIENT = ClientServiceProvider.loadService();

  private RocketPushConsumerAdapter() {}

  static ConsumerUnderTest.Opener opener(RocketBenchmarkBroker rocket) {
    return task -> {
      PushConsumer consumer =
          CLIENT
              .newPushConsumerBuilder()
              .setClientConfiguration(rocket.clientConfiguration)
              .setConsumerGroup(task.topicAndGroup.group())
              .setSubscriptionExpressions(
                  Map.of(task.topicAndGroup.topic(), FilterExpression.SUB_ALL))
              .setMessageListener(_ -> {
                task.handleOneMessage();
                return ConsumeResult.SUCCESS;
              })
              .build();
      return consumer::close;
    };
  }
}
