// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.gap.GapListener;
import io.bowline.gap.GapStore;
import org.jspecify.annotations.Nullable;

/**
 * Whose gaps are tracked, and where they are reported and saved.
 *
 * @param listener null for none
 * @param store null if gaps are tracked in memory only
 */
public record GapSettings(
    String topic, String group, @Nullable GapListener listener, @Nullable GapStore store) {}
