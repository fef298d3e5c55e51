// SPDX-License-Identifier: Apache-2.0
/** Tests of the retry store and the attempt store. */
@NullMarked
package io.bowline.jdbc.retry;

import org.jspecify.annotations.NullMarked;
