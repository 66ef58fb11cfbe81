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
  demo_limited:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_limited
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:latest"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
        SkepOptions:
          BlkioDeviceReadBps:
            - Path: /dev/sda
              Rate: 12582912
          BlkioDeviceReadIOps:
            - Path: /dev/sda
              Rate: 120
          BlkioDeviceWriteBps:
            - Path: /dev/sda
              Rate: 1048576
          BlkioDeviceWriteIOps:
            - Path: /dev/sda
              Rate: 30
          BlkioWeight: 300
          BlkioWeightDevice:
            - Path: /dev/sda
              Weight: 400
          CgroupnsMode: host
          CpuPeriod: 20000
          CpuQuota: 50000
          CpuRealtimePeriod: 1400
          CpuRealtimeRuntime: 400000
          CpuShares: 73
          CpusetCpus: "0,1"
          OomKillDisable: true
      ForceUpdate: 0
      Networks:
        - Aliases:
            - limited
          Target: demo_default
      Placement: {}
      Resources:
        Limits:
          MemoryBytes: 1073741824
        MemorySwappiness: 0
        SwapBytes: 2147483648
  demo_renderer:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_renderer
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:latest"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
        SkepOptions:
          DeviceRequests:
            - Capabilities:
                -
                  - gpu
              Count: 2
              Driver: nvidia
              Options:
                a: b
            - Capabilities:
                -
                  - gpu
                  - video
              DeviceIDs:
                - "1"
            - Capabilities:
                -
                  - gpu
                  - utility
              DeviceIDs:
                - "0"
                - "3"
            - Capabilities:
                -
                  - tpu
              Count: -1
              Driver: cdi
              Options:
                a: b
      ForceUpdate: 0
      Networks:
        - Aliases:
            - renderer
          Target: demo_default
      Placement: {}
      Resources:
        Reservations: {}
  demo_trainer:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_trainer
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:latest"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
        SkepHooks:
          PostStart:
            - Command:
                - chown
                - "1"
                - /data
              Dir: /
              Env:
                - "A=b"
              Privileged: true
              User: root
          PreStop:
            - Command:
                - chown
                - "1"
                - /data
              Dir: /
              Env:
                - "A=b"
              Privileged: true
              User: root
        SkepOptions:
          DeviceRequests:
            - Capabilities:
                -
                  - gpu
              Count: -1
      ForceUpdate: 0
      Networks:
        - Aliases:
            - trainer
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_vpn:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_vpn
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:latest"
        Labels:
          com.docker.stack.namespace: demo
          skep.selinux./srv: z
        Mounts:
          - BindOptions:
              CreateMountpoint: true
              ReadOnlyForceRecursive: true
            Source: /srv
            Target: /srv
            Type: bind
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
        SkepOptions:
          Annotations:
            a: b
          CgroupParent: m
          CgroupnsMode: private
          DeviceCgroupRules:
            - "c 188:* rwm"
          Devices:
            - CgroupPermissions: rwm
              PathInContainer: /dev/ttyUSB0
              PathOnHost: /dev/ttyUSB0
            - CgroupPermissions: rwm
              PathInContainer: /dev/net/tun
              PathOnHost: /dev/net/tun
            - CgroupPermissions: r
              PathInContainer: /dev/fuse
              PathOnHost: /dev/fuse
            - CgroupPermissions: rwm
              PathInContainer: "nvidia.com/gpu=all"
              PathOnHost: "nvidia.com/gpu=all"
          Domainname: example.com
          IpcMode: host
          PidMode: host
          Privileged: true
          Runtime: runc
          SecurityOpt:
            - "label:disable"
            - "seccomp:unconfined"
            - "seccomp={\"defaultAction\": \"SCMP_ACT_ALLOW\"}\n"
          ShmSize: 67108864
          StorageOpt:
            size: "1G"
          UTSMode: host
          UsernsMode: host
      ForceUpdate: 0
      Networks:
        - Aliases:
            - vpn
          Target: demo_default
      Placement: {}
      Resources: {}
