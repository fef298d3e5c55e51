# The demo, with H2 and a broker in memory. Both users, "user" and "operator", have the password "demo".
spring:
  datasource.url: ""
  security.user.password: demo
operator.password: demo
bowline:
  address: memory://shop
server.address: 127.0.0.1
management.server.address: 127.0.0.1
logging.level.io.bowline.examples: debug
