// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

/** Faults of a broker or of its network. */
public enum FaultKind {
  /** The broker is killed and restarted. */
  KILLED,

  /** The broker is paused and resumed; its connections stay open. */
  PAUSED,

  /** All connections are reset. */
  CUT,

  /** Requests reach the broker, which stores them; the connections break before the answers. */
  CUT_BEFORE_ANSWER,

  /** Present connections carry no more data, without being closed; new ones work. */
  HALF_OPEN,

  /** No data passes in either direction, on old and new connections; afterwards it is delivered. */
  SILENT,

  /** All connections are reset, and new ones too for a while. */
  UNREACHABLE
}
