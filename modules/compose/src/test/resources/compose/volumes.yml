services:
  short:
    image: nginx
    volumes:
      - /anonymous
      - data:/data
      - data:/copy:ro,nocopy
      - ./relative:/relative
      - ../up:/up:rw
      - ~/home:/home
      - /etc/hosts:/hosts:ro
      - /shared:/shared:rshared
      - named:/named
      - outside:/outside
      - renamed:/renamed
  long:
    image: nginx
    volumes:
      - {type: volume, source: data, target: /data, read_only: true, volume: {nocopy: true, subpath: a}}
      - {type: bind, source: ./b, target: /b, bind: {propagation: rslave}, consistency: cached}
      - {type: tmpfs, target: /t, tmpfs: {size: 1048576}}
volumes:
  data:
    driver: local
    driver_opts: {type: nfs, o: "addr=10.0.0.1,rw", device: ":/export"}
    labels: [backup=daily]
  named: {name: exactly-this}
  outside: {external: true}
  renamed: {external: {name: other}}
