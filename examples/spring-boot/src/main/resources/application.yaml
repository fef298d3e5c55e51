# The recommended settings of docs/guides/choosing.md.
spring:
  application:
    name: shop
  datasource:
    hikari:
      maximum-pool-size: 20
      connection-timeout: 3000
      validation-timeout: 1000
  jpa:
    open-in-view: false
bowline:
  topics:
    - name: orders
      lanes: 16
      groups: [billing]
      dead-letters: orders.dead
  outbox:
    name: shop
  listeners:
    billing:
      inbox: true
      gap-store: true
      dead-letters: orders.dead
      retry: { attempts: 8, backoff: 1s, max-backoff: 30s }
management:
  endpoint:
    health:
      probes.enabled: true
      group.liveness.include: livenessState,bowline
---
spring:
  config.activate.on-profile: production
  datasource.url: ${DATABASE_ADDRESS}
bowline:
  address: ${BROKER_ADDRESS}
  audit: warn
---
# The demo, with H2 and a broker in memory.
spring.config.activate.on-profile: default
bowline.address: memory://shop
server.address: 127.0.0.1
logging.level.io.bowline.examples: debug
