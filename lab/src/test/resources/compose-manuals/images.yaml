services:
  app:
    build: .
    stop_grace_period: 2s
  moving:
    image: $MOVING
    stop_grace_period: 2s
  published:
    image: $IMAGE:2
    build: .
    profiles: [published]
