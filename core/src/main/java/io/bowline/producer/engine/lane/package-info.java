// SPDX-License-Identifier: Apache-2.0
/** Orders, numbers, retries and marks the messages of each lane. Not an API. */
@NullMarked
package io.bowline.producer.engine.lane;

import org.jspecify.annotations.NullMarked;
