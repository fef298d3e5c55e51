--- # Kafka
bowline:
  properties:
    session.timeout.ms: 10000
