// SPDX-License-Identifier: Apache-2.0
/** Tests of handlers of batches. */
@NullMarked
package io.bowline.consumer.batches;

import org.jspecify.annotations.NullMarked;
