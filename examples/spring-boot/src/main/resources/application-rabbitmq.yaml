--- # RabbitMQ
bowline:
  properties:
    heartbeat: 4
