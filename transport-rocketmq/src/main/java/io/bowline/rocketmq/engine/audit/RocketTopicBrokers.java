// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import java.util.List;

/**
 * The brokers of a topic. Immutable.
 *
 * @param present those whose masters have reported their settings
 * @param absentMasters the names of those that senders have recorded, and the name server lacks
 */
public record RocketTopicBrokers(List<RocketBrokerInfo> present, List<String> absentMasters) {}
