configs: {}
networks:
  demo_back:
    Attachable: true
    ConfigFrom: null
    ConfigOnly: false
    Driver: overlay
    IPAM:
      Config:
        - Subnet: 10.9.0.0/24
      Driver: default
      Options: null
    Ingress: false
    Internal: true
    Labels:
      com.docker.stack.namespace: demo
      purpose: data
    Name: demo_back
    Options:
      encrypted: "true"
    Scope: ""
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
  demo_list:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_list
    TaskTemplate:
      ContainerSpec:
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
            - list
          Target: demo_back
        - Aliases:
            - list
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_map:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_map
    TaskTemplate:
      ContainerSpec:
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
            - database
            - db
            - map
          DriverOpts:
            com.example.mtu: "1400"
          Target: demo_back
        - Target: host
        - Aliases:
            - map
          Target: shared
      Placement: {}
      Resources: {}
  demo_none:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_none
    TaskTemplate:
      ContainerSpec:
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
            - none
          Target: demo_default
      Placement: {}
      Resources: {}
