// SPDX-License-Identifier: Apache-2.0
/** The format of stored messages, and a consumer's view of its store; not for users. */
@NullMarked
package io.bowline.retrystore.engine;

import org.jspecify.annotations.NullMarked;
