services:
  db:
    image: ${REGISTRY}/apps/mariadb
    restart: always
    environment:
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD: example
    volumes: ["./db:/var/lib/mysql"]

  wordpress:
    image: ${REGISTRY}/apps/wordpress
    restart: always
    depends_on: [db]
    ports: ["8080:80"]
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD: example
    volumes: ["./data:/var/www/html"]
