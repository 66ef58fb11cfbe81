configs: {}
networks:
  demo_default:
    Attachable: false
    ConfigFrom: null
    ConfigOnly: false
    Driver: overlay
    IPAM: null
    Ingress: false
    Internal: false
    Labels:
      com.docker.stack.namespace: demo
    Name: demo_default
    Options: null
    Scope: ""
secrets: {}
services:
  demo_all:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: docker.io/library/nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_all
    TaskTemplate:
      ContainerSpec:
        Args:
          - echo
          - "a b"
          - "c d"
          - "e f"
        CapabilityAdd:
          - CAP_CHOWN
          - CAP_NET_ADMIN
        CapabilityDrop:
          - ALL
        Command:
          - /bin/sh
          - "-c"
        DNSConfig:
          Nameservers:
            - 1.1.1.1
          Search:
            - example.com
            - example.org
        Dir: /srv
        Env:
          - "DOLLAR=$HOME"
          - "EMPTY="
          - "NUMBER=5"
          - "TEXT=two words"
        Healthcheck:
          Interval: 90000000000
          Retries: 3
          StartInterval: 2000000000
          StartPeriod: 40000000000
          Test:
            - CMD-SHELL
            - "curl -f http://localhost"
          Timeout: 10000000000
        Hostname: "{{.Node.Hostname}}"
        Hosts:
          - "10.0.0.5 db"
          - "::1 six"
        Image: "nginx:latest"
        Init: false
        Isolation: default
        Labels:
          alone: ""
          com.docker.stack.namespace: demo
          tier: front
        OpenStdin: true
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
        ReadOnly: true
        StopGracePeriod: 90000000000
        StopSignal: SIGINT
        Sysctls:
          net.core.somaxconn: "1024"
        TTY: true
        Ulimits:
          - Hard: 2048
            Name: nofile
            Soft: 1024
          - Hard: 65535
            Name: nproc
            Soft: 65535
        User: "1000:1000"
      ForceUpdate: 0
      LogDriver:
        Name: json-file
        Options:
          max-file: "3"
          max-size: "10m"
      Networks:
        - Aliases:
            - all
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_without_healthcheck:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: "registry.example:5000/team/app@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_without_healthcheck
    TaskTemplate:
      ContainerSpec:
        Args:
          - run
          - "--now"
        Env:
          - "A=1"
          - "B=3"
        Healthcheck:
          Test:
            - NONE
        Hosts:
          - "10.0.0.1 a"
          - "10.0.0.2 b"
        Image: "registry.example:5000/team/app@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
        Sysctls:
          net.ipv4.ip_forward: "1"
      ForceUpdate: 0
      Networks:
        - Aliases:
            - without_healthcheck
          Target: demo_default
      Placement: {}
      Resources: {}
