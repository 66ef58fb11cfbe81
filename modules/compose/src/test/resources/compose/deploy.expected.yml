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
    EndpointSpec:
      Mode: dnsrr
    Labels:
      com.docker.stack.image: "nginx:1.27"
      com.docker.stack.namespace: demo
      port: "80"
      traefik.enable: "true"
    Mode:
      Replicated:
        Replicas: 3
    Name: demo_all
    RollbackConfig:
      Delay: 1000000000
      FailureAction: pause
      MaxFailureRatio: 1
      Monitor: 2000000000
      Order: stop-first
      Parallelism: 0
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:1.27"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
      ForceUpdate: 0
      Networks:
        - Aliases:
            - all
          Target: demo_default
      Placement:
        Constraints:
          - "node.role == manager"
          - "node.labels.disk != hdd"
        MaxReplicas: 1
        Preferences:
          - Spread:
              SpreadDescriptor: node.labels.zone
      Resources:
        Limits:
          MemoryBytes: 52428800
          NanoCPUs: 500000000
          Pids: 100
        Reservations:
          GenericResources:
            - DiscreteResourceSpec:
                Kind: gpu
                Value: 2
          MemoryBytes: 20971520
          NanoCPUs: 250000000
      RestartPolicy:
        Condition: on-failure
        Delay: 5000000000
        MaxAttempts: 3
        Window: 120000000000
    UpdateConfig:
      Delay: 10000000000
      FailureAction: rollback
      MaxFailureRatio: 0.25
      Monitor: 60000000000
      Order: start-first
      Parallelism: 2
  demo_always:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_always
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
            - always
          Target: demo_default
      Placement: {}
      Resources: {}
      RestartPolicy:
        Condition: any
  demo_defaults:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: "nginx:1.27"
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_defaults
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:1.27"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
      ForceUpdate: 0
      Networks:
        - Aliases:
            - defaults
          Target: demo_default
      Placement: {}
      Resources:
        Limits: {}
      RestartPolicy: {}
    UpdateConfig:
      MaxFailureRatio: 0
      Order: ""
      Parallelism: 1
  demo_everywhere:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: "nginx:1.27"
      com.docker.stack.namespace: demo
    Mode:
      Global: {}
    Name: demo_everywhere
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:1.27"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
      ForceUpdate: 0
      Networks:
        - Aliases:
            - everywhere
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_job:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: "nginx:1.27"
      com.docker.stack.namespace: demo
    Mode:
      ReplicatedJob:
        MaxConcurrent: 4
        TotalCompletions: 4
    Name: demo_job
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:1.27"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
      ForceUpdate: 0
      Networks:
        - Aliases:
            - job
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_job_everywhere:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: "nginx:1.27"
      com.docker.stack.namespace: demo
    Mode:
      GlobalJob: {}
    Name: demo_job_everywhere
    TaskTemplate:
      ContainerSpec:
        Image: "nginx:1.27"
        Labels:
          com.docker.stack.namespace: demo
        Privileges:
          CredentialSpec: null
          NoNewPrivileges: false
          SELinuxContext: null
      ForceUpdate: 0
      Networks:
        - Aliases:
            - job_everywhere
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_never:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_never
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
            - never
          Target: demo_default
      Placement: {}
      Resources: {}
  demo_thrice:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_thrice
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
            - thrice
          Target: demo_default
      Placement: {}
      Resources: {}
      RestartPolicy:
        Condition: on-failure
        MaxAttempts: 3
  demo_unless_stopped:
    EndpointSpec: {}
    Labels:
      com.docker.stack.image: nginx
      com.docker.stack.namespace: demo
    Mode:
      Replicated: {}
    Name: demo_unless_stopped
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
            - unless_stopped
          Target: demo_default
      Placement: {}
      Resources: {}
      RestartPolicy:
        Condition: any
