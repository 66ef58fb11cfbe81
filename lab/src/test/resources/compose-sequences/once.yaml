# Exits with the code that somebody writes to /notes/exit, and nothing restarts it.
services:
  once:
    image: $IMAGE:1
    restart: "no"
    command:
      - sh
      - -c
      - trap 'exit 0' TERM; mkdir -p /notes; rm -f /notes/exit; echo started >>/notes/starts; until [ -s /notes/exit ]; do sleep 0.5; done; exit $$(cat /notes/exit)
