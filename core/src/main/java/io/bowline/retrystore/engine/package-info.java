// SPDX-License-Identifier: Apache-2.0
/** The format of stored messages; not for users. */
@NullMarked
package io.bowline.retrystore.engine;

import org.jspecify.annotations.NullMarked;
