services:
  postfix:
    image: ${REGISTRY}/apps/postfix
    restart: always
    environment:
      MAIL_DOMAIN: example.test
      TZ: ${TZ:-UTC}
    ports: ["25:25"]
    volumes: ["vmail:/var/vmail"]

  dovecot:
    image: ${REGISTRY}/apps/dovecot
    restart: always
    environment:
      MAIL_PASSWORD: example
      TZ: ${TZ:-UTC}
    ports: ["143:143"]
    volumes: ["vmail:/var/vmail"]

volumes:
  vmail:
