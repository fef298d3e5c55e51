// SPDX-License-Identifier: Apache-2.0
/**
 * Says what has become of the messages of a group, and resends lost ones to that group. Not an API.
 *
 * <p>The facts are a {@link io.bowline.repair.engine.Receiver} and its {@link
 * io.bowline.repair.engine.Sender}s, which a store provides. A {@link
 * io.bowline.repair.engine.Reconciliation} judges a span, some ids, the open gaps or the recorded
 * letters. A {@link io.bowline.repair.engine.ResendSelection} collects what is lacking, and the
 * {@link io.bowline.repair.engine.Resender} sends it.
 */
@NullMarked
package io.bowline.repair.engine;

import org.jspecify.annotations.NullMarked;
