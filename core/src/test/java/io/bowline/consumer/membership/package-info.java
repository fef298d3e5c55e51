// SPDX-License-Identifier: Apache-2.0
/** Tests of how a consumer joins and leaves its group. */
@NullMarked
package io.bowline.consumer.membership;

import org.jspecify.annotations.NullMarked;
