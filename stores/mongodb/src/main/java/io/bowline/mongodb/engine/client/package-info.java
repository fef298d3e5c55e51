// SPDX-License-Identifier: Apache-2.0
/** Sessions, transactions and collections, as all stores use them. */
@NullMarked
package io.bowline.mongodb.engine.client;

import org.jspecify.annotations.NullMarked;
