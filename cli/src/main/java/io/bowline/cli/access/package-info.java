// SPDX-License-Identifier: Apache-2.0
/** Options and logins for brokers and stores. */
@NullMarked
package io.bowline.cli.access;

import org.jspecify.annotations.NullMarked;
