// SPDX-License-Identifier: Apache-2.0
/** Tests of how a consumer detects lost messages. */
@NullMarked
package io.bowline.consumer.gaps;

import org.jspecify.annotations.NullMarked;
