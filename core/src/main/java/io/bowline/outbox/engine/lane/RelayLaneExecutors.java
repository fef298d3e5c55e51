// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import java.util.concurrent.Executor;

/**
 * Where the work of a lane runs.
 *
 * @param laneTaskExecutor runs the lane's own tasks
 * @param batchSendExecutor passes its rows to the producer, as far as that has room for them
 */
public record RelayLaneExecutors(Executor laneTaskExecutor, Executor batchSendExecutor) {}
