// SPDX-License-Identifier: Apache-2.0
/** Tests of a consumer's limits on memory, calls and rate. */
@NullMarked
package io.bowline.consumer.limits;

import org.jspecify.annotations.NullMarked;
