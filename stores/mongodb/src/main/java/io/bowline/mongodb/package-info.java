// SPDX-License-Identifier: Apache-2.0
/** The outbox, the inbox and the gap store in MongoDB. */
@NullMarked
package io.bowline.mongodb;

import org.jspecify.annotations.NullMarked;
