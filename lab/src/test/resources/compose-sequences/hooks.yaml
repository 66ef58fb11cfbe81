services:
  web:
    user: "1000"
    command: [sh, -c, "trap 'exit 0' TERM; while :; do sleep 60 & wait; done"]
    post_start: !override
      - {command: chown 1000 /data, user: "0"}
      - command: sh -c 'echo "started by $$(id -u) with $$WORD" >>hooks'
        working_dir: /data
        environment: {WORD: hush}
      - command: sh -c 'grep CapEff /proc/self/status >/data/privileged'
        user: "0"
        privileged: true
    pre_stop:
      - command: sh -c 'echo stopping >>/data/hooks'
