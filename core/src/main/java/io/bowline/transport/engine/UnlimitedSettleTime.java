// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.transport.Transport;

/**
 * A {@linkplain Transport#capability capability} of a transport whose members may keep deliveries
 * for days without settling them. The members of a paused group then stay in it. One that leaves
 * returns even the finished messages that wait behind an unfinished one, which are then repeated.
 */
public interface UnlimitedSettleTime {}
