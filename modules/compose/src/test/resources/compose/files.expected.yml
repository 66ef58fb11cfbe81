configs:
  demo_site:
    Data: "YSB0b2tlbgo="
    Labels:
      com.docker.stack.namespace: demo
    Name: demo_site
    Templating:
      Name: golang
  page-1:
    Data: "YSB0b2tlbgo="
    Labels:
      a: b
      com.docker.stack.namespace: demo
    Name: page-1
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
secrets:
  demo_token:
    Data: "YSB0b2tlbgo="
    Labels:
      com.docker.stack.namespace: demo
      owner: ops
    Name: demo_token
    Templating:
      Name: golang
  from-vault:
    Driver:
      Name: vault
      Options:
        path: /a
    Labels:
      com.docker.stack.namespace: demo
    Name: from-vault
services:
  demo_app:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_app
    TaskTemplate:
      ContainerSpec:
        Configs:
          - ConfigName: demo_site
            File:
              GID: "0"
              Mode: 292
              Name: site
              UID: "0"
          - ConfigName: one-outside
            File:
              GID: "0"
              Mode: 292
              Name: outside
              UID: "0"
          - ConfigName: page-1
            File:
              GID: "2"
              Mode: 493
              Name: /srv/index.html
              UID: "1"
        Image: "nginx:latest"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
        Secrets:
          - File:
              GID: "0"
              Mode: 292
              Name: token
              UID: "0"
            SecretName: demo_token
          - File:
              GID: "34"
              Mode: 288
              Name: /run/key
              UID: "33"
            SecretName: one-outside
      ForceUpdate: 0
      Networks:
        - Aliases:
            - app
          Target: demo_default
      Placement: {}
      Resources: {}
