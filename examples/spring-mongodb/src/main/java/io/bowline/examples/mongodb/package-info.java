// SPDX-License-Identifier: Apache-2.0
/** A shop whose orders, invoices, outbox and inbox are in MongoDB. */
@NullMarked
package io.bowline.examples.mongodb;

import org.jspecify.annotations.NullMarked;
