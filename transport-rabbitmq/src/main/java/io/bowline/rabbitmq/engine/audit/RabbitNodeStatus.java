// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

/**
 * A node of the cluster, as the management API reports it.
 *
 * @param running whether the other nodes reach it
 * @param hasAlarm whether its memory or disk alarm blocks publishers
 */
record RabbitNodeStatus(String name, boolean running, boolean hasAlarm) {}
