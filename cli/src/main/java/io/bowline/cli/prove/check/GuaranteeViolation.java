// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

/** A broken guarantee, with the number of the test message that shows it. */
public record GuaranteeViolation(CheckedGuarantee promise, long message, String seen) {}
