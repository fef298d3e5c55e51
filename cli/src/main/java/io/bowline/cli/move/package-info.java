// SPDX-License-Identifier: Apache-2.0
/** The command that moves topics of running services to another broker. */
@NullMarked
package io.bowline.cli.move;

import org.jspecify.annotations.NullMarked;
