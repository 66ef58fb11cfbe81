x-common: &common
  image: nginx
  logging: &logging {driver: none}
x-env: &env {A: 1, B: 2}
services:
  one:
    <<: *common
    environment: {<<: *env, B: 3}
  two:
    <<: [*common, {image: redis, hostname: two}]
    logging: *logging
x-more: 5
