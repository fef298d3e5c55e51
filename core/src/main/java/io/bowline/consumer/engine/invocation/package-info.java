// SPDX-License-Identifier: Apache-2.0
/**
 * Stage 5: calls the handler, with its interceptors, dedupe store and attempt store. Not an API.
 */
@NullMarked
package io.bowline.consumer.engine.invocation;

import org.jspecify.annotations.NullMarked;
