services:
  app:
    image: nginx
    build: .
    external_links: [redis]
    links: [db]
    mac_address: 02:42:ac:11:65:43
    network_mode: bridge
    depends_on: [db]
  db:
    image: postgres
