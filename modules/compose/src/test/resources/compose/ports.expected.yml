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
  demo_long:
    EndpointSpec:
      Ports:
        - TargetPort: 81
        - Protocol: tcp
          PublishMode: host
          PublishedPort: 8081
          TargetPort: 80
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_long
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
            - long
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_range:
    EndpointSpec:
      Ports:
        - Protocol: tcp
          PublishMode: ingress
          PublishedPort: 8100
          TargetPort: 80
        - Protocol: tcp
          PublishMode: ingress
          PublishedPort: 8101
          TargetPort: 80
        - Protocol: tcp
          PublishMode: ingress
          PublishedPort: 8102
          TargetPort: 80
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_range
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
            - range
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_short:
    EndpointSpec:
      Ports:
        - Protocol: tcp
          PublishMode: ingress
          TargetPort: 80
        - Protocol: udp
          PublishMode: ingress
          PublishedPort: 53
          TargetPort: 53
        - Protocol: tcp
          PublishMode: ingress
          PublishedPort: 8080
          TargetPort: 80
        - Protocol: tcp
          PublishMode: ingress
          PublishedPort: 9000
          TargetPort: 7000
        - Protocol: tcp
          PublishMode: ingress
          PublishedPort: 9001
          TargetPort: 7001
        - Protocol: tcp
          PublishMode: ingress
          PublishedPort: 9002
          TargetPort: 7002
        - Protocol: tcp
          PublishMode: ingress
          PublishedPort: 9100
          TargetPort: 9100
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_short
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
            - short
          Target: demo_default
      Placement: {}
      Resources: {}
