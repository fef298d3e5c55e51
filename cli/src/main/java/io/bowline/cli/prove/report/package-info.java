// SPDX-License-Identifier: Apache-2.0
/** The result of a proof, as text, JSON and a web page. */
@NullMarked
package io.bowline.cli.prove.report;

import org.jspecify.annotations.NullMarked;
