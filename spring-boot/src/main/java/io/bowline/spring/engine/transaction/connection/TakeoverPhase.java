// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

/**
 * What JDBC managers may do to the connection of a JPA transaction. Pure: {@link #after} is the
 * whole rule. A write is one to an outbox or an inbox.
 */
enum TakeoverPhase {
  /** JDBC managers may end the transaction, as they do without Bowline. */
  NOTHING_WRITTEN,

  /** A JDBC manager's rollback may have undone changes, which JPA must no longer announce. */
  CHANGES_UNDONE,

  /** Only JPA may end the transaction. */
  JDBC_MUST_JOIN,

  /** JDBC managers must join, and JPA must not commit. */
  REFUSED,

  /** JPA writes nothing more, so its remaining callbacks may use any manager. */
  ENDED;

  enum Event {
    /** The JPA transaction writes, or a JDBC transaction does while JPA has changes in memory. */
    WRITE,

    /** JPA has changes that may belong to a write of the open JDBC transaction. */
    ENTITIES_AFTER_JDBC_WRITE,

    /** A JDBC transaction writes on a second connection, and no entity can belong to that write. */
    WRITE_ELSEWHERE,

    /** A JDBC transaction writes on a second connection while JPA has entities. */
    WRITE_ELSEWHERE_WITH_ENTITIES,

    /** A JDBC transaction rolls back only its own statements. */
    ROLLBACK,

    /** A JDBC transaction rolls back, and with it what was done before it began. */
    ROLLBACK_OF_EARLIER_WORK,

    END_OF_JPA
  }

  TakeoverPhase after(Event event) {
    if (this == ENDED || (this == REFUSED && event != Event.END_OF_JPA)) {
      return this;
    }
    return switch (event) {
      case WRITE -> this == CHANGES_UNDONE ? REFUSED : JDBC_MUST_JOIN;
      case ENTITIES_AFTER_JDBC_WRITE -> JDBC_MUST_JOIN;
      case WRITE_ELSEWHERE, ROLLBACK -> this == JDBC_MUST_JOIN ? REFUSED : this;
      case WRITE_ELSEWHERE_WITH_ENTITIES -> REFUSED;
      case ROLLBACK_OF_EARLIER_WORK -> this == JDBC_MUST_JOIN ? REFUSED : CHANGES_UNDONE;
      case END_OF_JPA -> ENDED;
    };
  }

  boolean mustJdbcJoin() {
    return this == JDBC_MUST_JOIN || this == REFUSED;
  }
}
