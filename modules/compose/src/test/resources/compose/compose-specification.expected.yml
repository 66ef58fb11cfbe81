configs:
  demo_home:
    Data: "L2hvbWUvbWU="
    Labels:
      com.docker.stack.namespace: demo
    Name: demo_home
  demo_page:
    Data: aGVsbG8gZnJvbSB0aGUgY2xpZW50
    Labels:
      com.docker.stack.namespace: demo
    Name: demo_page
networks:
  demo_default:
    Attachable: false
    ConfigFrom: null
    ConfigOnly: false
    Driver: overlay
    EnableIPv4: true
    EnableIPv6: true
    IPAM:
      Config:
        - AuxiliaryAddresses:
            a: 10.1.0.9
          Gateway: 10.1.0.1
          IPRange: 10.1.2.0/24
          Subnet: 10.1.0.0/16
        - Subnet: "fd00:1::/64"
      Driver: ""
      Options:
        a: b
    Ingress: false
    Internal: false
    Labels:
      com.docker.stack.namespace: demo
    Name: demo_default
    Options: null
    Scope: ""
secrets:
  demo_token:
    Data: ZnJvbSB0aGUgY2xpZW50
    Labels:
      com.docker.stack.namespace: demo
    Name: demo_token
services:
  demo_app:
    EndpointSpec:
      Ports:
        - PublishedPort: 8080
          SkepHostIPs:
            - 0.0.0.0
          TargetPort: 80
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated:
        Replicas: 3
    Name: demo_app
    TaskTemplate:
      ContainerSpec:
        Configs:
          - ConfigName: demo_home
            File:
              GID: "0"
              Mode: 292
              Name: home
              UID: "0"
          - ConfigName: demo_page
            File:
              GID: "0"
              Mode: 292
              Name: page
              UID: "0"
        DNSConfig:
          Options:
            - use-vc
        Env:
          - "COMMENT=a"
          - "FROM=from the client"
          - "QUOTED=no quotes"
        Groups:
          - video
          - "44"
        Hostname: base
        Image: "nginx:latest"
        Labels:
          COMMENT: a
          FROM: "from the client"
          QUOTED: "no quotes"
          com.docker.stack.namespace: demo
        Mounts:
          - Source: /samples/files/base
            Target: /base
            Type: bind
          - Target: /cache
            TmpfsOptions:
              Mode: 448
              SizeBytes: 1073741824
            Type: tmpfs
          - Source: demo_data
            Target: /data
            Type: volume
            VolumeOptions:
              Labels:
                a: b
                com.docker.stack.namespace: demo
          - ImageOptions:
              Subpath: etc
            Source: alpine
            Target: /i
            Type: image
          - Target: /run
            TmpfsOptions:
              Mode: 1023
              SizeBytes: 67108864
            Type: tmpfs
          - Target: /tmp
            Type: tmpfs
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
      ForceUpdate: 0
      Networks:
        - Aliases:
            - shop-app
            - app
          Target: demo_default
      Placement:
        Constraints:
          - "node.platform.os==linux"
          - "node.platform.arch==aarch64"
      Resources:
        Limits:
          MemoryBytes: 1073741824
          NanoCPUs: 500000000
          Pids: 50
        Reservations:
          MemoryBytes: 536870912
  demo_db:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: postgres
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_db
    TaskTemplate:
      ContainerSpec:
        Image: "postgres:latest"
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
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_included:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_included
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:latest"
        Labels:
          com.docker.stack.namespace: demo
        Mounts:
          - Source: /samples/there/here
            Target: /there
            Type: bind
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
      ForceUpdate: 0
      Networks:
        - Aliases:
            - included
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_on_the_host:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_on_the_host
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:latest"
        Labels:
          com.docker.stack.namespace: demo
        OomScoreAdj: -500
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
      ForceUpdate: 0
      Networks:
        - Target: host
      Placement: {}
      Resources: {}
