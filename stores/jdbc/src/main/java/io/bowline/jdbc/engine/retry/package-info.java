// SPDX-License-Identifier: Apache-2.0
/**
 * The statements of the retry store, which lock a lane before its keys, keys in ascending order,
 * and a key before they change its messages.
 */
@NullMarked
package io.bowline.jdbc.engine.retry;

import org.jspecify.annotations.NullMarked;
