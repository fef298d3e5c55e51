// SPDX-License-Identifier: Apache-2.0
/** Messages that wait in a database for a late retry, or for an operator. */
@NullMarked
package io.bowline.retrystore;

import org.jspecify.annotations.NullMarked;
