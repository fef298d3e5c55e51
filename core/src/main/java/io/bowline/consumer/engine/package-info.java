// SPDX-License-Identifier: Apache-2.0
/**
 * Assembles a consumer, and drives its stages: on the polling thread, and on the threads of
 * handlers. Not an API.
 */
@NullMarked
package io.bowline.consumer.engine;

import org.jspecify.annotations.NullMarked;
