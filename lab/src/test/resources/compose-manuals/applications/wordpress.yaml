services:
  app:
    image: ${REGISTRY}/apps/wordpress:stable
    restart: always
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD: example
    volumes: ["./data:/var/www/html"]
    depends_on: [db]
  db:
    image: ${REGISTRY}/apps/mariadb
    restart: always
    environment: {MARIADB_DATABASE: wordpress, MARIADB_USER: wordpress, MARIADB_PASSWORD: example}
    volumes: ["./db:/var/lib/mysql"]
