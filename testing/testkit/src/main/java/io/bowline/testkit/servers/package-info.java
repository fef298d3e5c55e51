// SPDX-License-Identifier: Apache-2.0
/**
 * Real brokers and databases for tests and examples: at a given address, in a container, or in a
 * child process. A server must start within {@link io.bowline.testkit.Patience#limit()}.
 */
@NullMarked
package io.bowline.testkit.servers;

import org.jspecify.annotations.NullMarked;
