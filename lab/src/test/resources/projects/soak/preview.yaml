services:
  web:
    image: ${REGISTRY}/test/nginx
    ports: ["${PORT}:80"]
    labels:
      - skep.route.p${PORT}.lan=80/http
    deploy:
      update_config: {monitor: 1ms}
