// SPDX-License-Identifier: Apache-2.0
/** Serving several databases, such as those of tenants, each with its own outbox and inboxes. */
@NullMarked
package io.bowline.spring.engine.databases;

import org.jspecify.annotations.NullMarked;
