// SPDX-License-Identifier: Apache-2.0
/** Stage 7: acknowledges finished messages. Not an API. */
@NullMarked
package io.bowline.consumer.engine.settlement;

import org.jspecify.annotations.NullMarked;
