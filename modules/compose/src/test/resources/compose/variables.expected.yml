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
  demo_app:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: "registry.example/app:latest"
      com.docker.stack.namespace: demo
    Mode:
      Replicated:
        Replicas: 2
    Name: demo_app
    TaskTemplate:
      ContainerSpec:
        Args:
          - echo
          - default
          - "${NOT_A_VARIABLE}"
        Env:
          - "COMMENT=a # b"
          - "HASH=$2y$05$abc"
          - "NAME=from the client"
          - "PLAIN=a b  "
          - "QUOTED=\"quotes stay\""
          - "SET=from the client"
        Hostname: "from the client"
        Image: "registry.example/app:latest"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
        TTY: true
      ForceUpdate: 0
      Networks:
        - Aliases:
            - app
          Target: demo_default
      Placement: {}
      Resources: {}
    UpdateConfig:
      MaxFailureRatio: 0.5
      Order: ""
      Parallelism: 1
  demo_client:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_client
    TaskTemplate:
      ContainerSpec:
        Env:
          - "NAME=from the client"
          - NOT_SET_ANYWHERE
        Image: "nginx:latest"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
      ForceUpdate: 0
      Networks:
        - Aliases:
            - client
          Target: demo_default
      Placement: {}
      Resources: {}
