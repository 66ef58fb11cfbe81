services:
  short:
    image: nginx
    ports:
      - 80
      - "8080:80"
      - "53:53/udp"
      - "9000-9002:7000-7002"
      - "9100:9100"
  range:
    image: nginx
    ports: ["8100-8102:80"]
  long:
    image: nginx
    ports:
      - {target: 80, published: 8081, protocol: tcp, mode: host}
      - {target: 81}
