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
  demo_one:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_one
    TaskTemplate:
      ContainerSpec:
        Env:
          - "A=1"
          - "B=3"
        Image: "nginx:latest"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
      ForceUpdate: 0
      LogDriver:
        Name: none
      Networks:
        - Aliases:
            - one
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_two:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_two
    TaskTemplate:
      ContainerSpec:
        Hostname: two
        Image: "nginx:latest"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
      ForceUpdate: 0
      LogDriver:
        Name: none
      Networks:
        - Aliases:
            - two
          Target: demo_default
      Placement: {}
      Resources: {}
