// SPDX-License-Identifier: Apache-2.0
/** The command that puts a broker under load and checks Bowline's promises on it. */
@NullMarked
package io.bowline.cli.prove;

import org.jspecify.annotations.NullMarked;
