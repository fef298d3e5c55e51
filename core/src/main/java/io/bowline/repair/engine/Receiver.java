// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.gap.GapStore;
import io.bowline.retrystore.RetryStore;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What a group knows of one topic.
 *
 * @param retries null if the group has no retry store
 * @param hasVersionGuard asks whether a version guard has recorded messages of the group
 */
public record Receiver(
    String topic,
    String group,
    Effects effects,
    RecordedLetters letters,
    GapStore gaps,
    @Nullable RetryStore retries,
    BooleanSupplier hasVersionGuard) {}
