// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.transport.BrokerAdmin;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/**
 * The audit or the creation of one topic among several.
 *
 * @param changedTopics those that it may create or change; none for an audit
 * @param work makes the requests, possibly on another thread, so it runs no code of the user's. It
 *     passes what it logs or returns to the executor, which runs that on the caller's thread, in
 *     the order of the tasks
 */
public record TopicTask(Set<String> changedTopics, BiConsumer<BrokerAdmin, Executor> work) {}
