services:
  none:
    image: nginx
  list:
    image: nginx
    networks: [back, default]
  map:
    image: nginx
    networks:
      back:
        aliases: [database, db]
        driver_opts: {com.example.mtu: 1400}
      outside:
      hostnet:
networks:
  back:
    driver: overlay
    driver_opts: {encrypted: "true"}
    attachable: true
    internal: true
    labels: {purpose: data}
    ipam: {driver: default, config: [{subnet: 10.9.0.0/24}]}
  outside: {external: {name: shared}}
  hostnet: {external: true, name: host}
  unused: {driver: overlay}
