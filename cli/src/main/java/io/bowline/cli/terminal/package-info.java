// SPDX-License-Identifier: Apache-2.0
/** Input, output, errors and exit statuses. */
@NullMarked
package io.bowline.cli.terminal;

import org.jspecify.annotations.NullMarked;
