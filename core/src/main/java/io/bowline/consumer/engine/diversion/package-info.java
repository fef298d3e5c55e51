// SPDX-License-Identifier: Apache-2.0
/** Stage 3: takes messages away before they reach the handler. Not an API. */
@NullMarked
package io.bowline.consumer.engine.diversion;

import org.jspecify.annotations.NullMarked;
