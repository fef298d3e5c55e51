// SPDX-License-Identifier: Apache-2.0
/** Limits the sends of a producer: by its window, and by the rate of confirms. Not an API. */
@NullMarked
package io.bowline.producer.engine.flow;

import org.jspecify.annotations.NullMarked;
