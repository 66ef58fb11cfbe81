services:
  base:
    image: nginx
    hostname: base
    volumes: [./base:/base]
