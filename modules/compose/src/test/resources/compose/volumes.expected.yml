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
    EndpointSpec: {}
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
        Mounts:
          - ReadOnly: true
            Source: demo_data
            Target: /data
            Type: volume
            VolumeOptions:
              DriverConfig:
                Name: local
                Options:
                  device: ":/export"
                  o: "addr=10.0.0.1,rw"
                  type: nfs
              Labels:
                backup: daily
                com.docker.stack.namespace: demo
              NoCopy: true
              Subpath: a
          - BindOptions:
              Propagation: rslave
            Consistency: cached
            Source: /samples/b
            Target: /b
            Type: bind
          - Target: /t
            TmpfsOptions:
              SizeBytes: 1048576
            Type: tmpfs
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
  demo_short:
    EndpointSpec: {}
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
        Mounts:
          - Target: /anonymous
            Type: volume
          - Source: demo_data
            Target: /data
            Type: volume
            VolumeOptions:
              DriverConfig:
                Name: local
                Options:
                  device: ":/export"
                  o: "addr=10.0.0.1,rw"
                  type: nfs
              Labels:
                backup: daily
                com.docker.stack.namespace: demo
          - ReadOnly: true
            Source: demo_data
            Target: /copy
            Type: volume
            VolumeOptions:
              DriverConfig:
                Name: local
                Options:
                  device: ":/export"
                  o: "addr=10.0.0.1,rw"
                  type: nfs
              Labels:
                backup: daily
                com.docker.stack.namespace: demo
              NoCopy: true
          - Source: /samples/relative
            Target: /relative
            Type: bind
          - Source: /up
            Target: /up
            Type: bind
          - Source: /home/me/home
            Target: /home
            Type: bind
          - ReadOnly: true
            Source: /etc/hosts
            Target: /hosts
            Type: bind
          - BindOptions:
              Propagation: rshared
            Source: /shared
            Target: /shared
            Type: bind
          - Source: exactly-this
            Target: /named
            Type: volume
            VolumeOptions:
              Labels:
                com.docker.stack.namespace: demo
          - Source: outside
            Target: /outside
            Type: volume
            VolumeOptions: {}
          - Source: other
            Target: /renamed
            Type: volume
            VolumeOptions: {}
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
