// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.kotlin

import io.bowline.frameworks.Surroundings
import io.bowline.message.BowlineEvent
import io.bowline.spring.BowlineListener
import io.bowline.spring.TransactionalOutbox
import java.util.UUID
import java.util.concurrent.CopyOnWriteArrayList
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.withContext
import org.springframework.boot.autoconfigure.SpringBootApplication
import org.springframework.jdbc.core.JdbcTemplate
import org.springframework.stereotype.Service
import org.springframework.transaction.annotation.Transactional

@BowlineEvent(topic = "orders", key = "customer", type = "order.placed")
data class OrderPlaced(val id: String, val customer: String)

/** Neither this class nor its methods are declared open, which is left to the compiler's plugin. */
@SpringBootApplication
class KotlinShop(
  private val sql: JdbcTemplate,
  private val outbox: TransactionalOutbox,
  private val surroundings: Surroundings,
) {
  @Transactional
  fun place(order: String) {
    sql.update("insert into purchase values (?)", order)
    outbox.append(OrderPlaced(order, "anna"))
  }

  @BowlineListener(topic = "\${orders.topic}", group = "billing", deadLetters = "orders.dead", inbox = true)
  fun bill(order: OrderPlaced) {
    addLine("${order.id} goods")
    surroundings.askForTax(order.id)
    addLine("${order.id} tax")
  }

  private fun addLine(description: String) {
    sql.update("insert into invoice_line values (?, ?)", UUID.randomUUID(), description)
  }
}

/** Its first call fails on another thread than the one that began it. */
@Service
class Mailer {
  val calls: MutableList<String> = CopyOnWriteArrayList()

  @BowlineListener(group = "mail", deadLetters = "orders.unmailed")
  suspend fun confirm(order: OrderPlaced) {
    withContext(Dispatchers.IO) {
      calls.add(order.id)
      check(calls.size > 1) { "planned: the mail server is busy" }
    }
  }
}
