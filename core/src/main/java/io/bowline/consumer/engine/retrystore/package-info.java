// SPDX-License-Identifier: Apache-2.0
/**
 * Moves keys that wait for long into a retry store, and runs the stored ones that are due. Not an
 * API.
 */
@NullMarked
package io.bowline.consumer.engine.retrystore;

import org.jspecify.annotations.NullMarked;
