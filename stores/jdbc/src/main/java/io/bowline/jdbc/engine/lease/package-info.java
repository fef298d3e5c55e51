// SPDX-License-Identifier: Apache-2.0
/** The rows of leases: worker ids and claims of messages. */
@NullMarked
package io.bowline.jdbc.engine.lease;

import org.jspecify.annotations.NullMarked;
