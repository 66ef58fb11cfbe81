services:
  app:
    image: nginx
    secrets:
      - token
      - {source: outside, target: /run/key, uid: "33", gid: "34", mode: 0440}
    configs:
      - site
      - outside
      - {source: page, target: /srv/index.html, uid: "1", gid: "2", mode: 0755}
secrets:
  token: {file: ./files/token.txt, template_driver: golang, labels: {owner: ops}}
  outside: {external: {name: one-outside}}
  vault: {driver: vault, driver_opts: {path: /a}, name: from-vault}
configs:
  site: {file: files/token.txt, template_driver: golang}
  outside: {external: {name: one-outside}}
  page: {file: ./files/token.txt, name: page-1, labels: [a=b]}
