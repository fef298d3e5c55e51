// SPDX-License-Identifier: Apache-2.0
/** The bits of Snowflake ids and the leases of their workers. */
@NullMarked
package io.bowline.id.engine;

import org.jspecify.annotations.NullMarked;
