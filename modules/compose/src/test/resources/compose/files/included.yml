services:
  included:
    image: nginx
    volumes: [./here:/there]
