// SPDX-License-Identifier: Apache-2.0
/** The senders and members that a proof runs, written as a user would write them. */
@NullMarked
package io.bowline.cli.prove.service;

import org.jspecify.annotations.NullMarked;
