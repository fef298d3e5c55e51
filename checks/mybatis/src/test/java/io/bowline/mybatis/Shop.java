// SPDX-License-Identifier: Apache-2.0
package io.bowline.mybatis;

import com.baomidou.mybatisplus.core.mapper.BaseMapper;
import io.bowline.message.BowlineEvent;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.TransactionalOutbox;
import org.apache.ibatis.annotations.Mapper;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.transaction.annotation.Transactional;

/** The service of the README, with MyBatis-Plus in place of JPA. */
@SpringBootApplication
public class Shop {
  @Autowired private Purchases purchases;
  @Autowired private Invoices invoices;
  @Autowired private TransactionalOutbox outbox;

  @BowlineEvent(topic = "orders", key = "customer", type = "order.placed")
  public record OrderPlaced(long id, String customer) {}

  static final class Purchase {
    @Nullable Long id;
  }

  static final class Invoice {
    @Nullable Long id;
    @Nullable Long purchaseId;
  }

  @Mapper
  interface Purchases extends BaseMapper<Purchase> {}

  @Mapper
  interface Invoices extends BaseMapper<Invoice> {}

  @Transactional
  public void place(OrderPlaced order) {
    Purchase purchase = new Purchase();
    purchase.id = order.id();
    purchases.insert(purchase);
    outbox.append(outbox.message(order).id("order-" + order.id()));
  }

  @BowlineListener(group = "billing", deadLetters = "orders.dead", inbox = true)
  public void bill(OrderPlaced order) {
    Invoice invoice = new Invoice();
    invoice.purchaseId = order.id();
    invoices.insert(invoice);
  }
}
