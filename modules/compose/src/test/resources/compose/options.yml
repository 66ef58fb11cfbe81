services:
  vpn:
    image: nginx
    privileged: true
    devices:
      - /dev/ttyUSB0:/dev/ttyUSB0
      - /dev/net/tun
      - {source: /dev/fuse, target: /dev/fuse, permissions: r}
      - nvidia.com/gpu=all
    device_cgroup_rules: ["c 188:* rwm"]
    shm_size: 64m
    ipc: host
    pid: host
    uts: host
    userns_mode: host
    cgroup: private
    cgroup_parent: m
    security_opt: ["label:disable", "seccomp:unconfined", "seccomp:./files/seccomp.json"]
    runtime: runc
    storage_opt: {size: 1G}
    domainname: example.com
    annotations: {a: b}
    pull_policy: if_not_present
    volumes:
      - {type: bind, source: /srv, target: /srv, bind: {create_host_path: true, recursive: readonly, selinux: z}}
  limited:
    image: nginx
    cgroupns_mode: host
    blkio_config:
      weight: 300
      weight_device: [{path: /dev/sda, weight: 400}]
      device_read_bps: [{path: /dev/sda, rate: 12mb}]
      device_read_iops: [{path: /dev/sda, rate: 120}]
      device_write_bps: [{path: /dev/sda, rate: 1024k}]
      device_write_iops: [{path: /dev/sda, rate: 30}]
    cpuset: 0,1
    cpu_shares: 73
    cpu_quota: 50000
    cpu_period: 20ms
    cpu_rt_period: 1400us
    cpu_rt_runtime: 400ms
    mem_limit: 1g
    memswap_limit: 3g
    mem_swappiness: 0
    oom_kill_disable: true
  trainer:
    image: nginx
    gpus: all
    post_start: &hooks
      - {command: chown 1 /data, user: root, privileged: true, working_dir: /, environment: [A=b]}
    pre_stop: *hooks
  renderer:
    image: nginx
    gpus: [{driver: nvidia, count: 2, options: {a: b}}, {capabilities: [gpu, video], device_ids: ["1"]}]
    deploy:
      resources:
        reservations:
          devices:
            - {capabilities: [gpu, utility], device_ids: ["0", "3"]}
            - {capabilities: [tpu], driver: cdi, count: all, options: {a: b}}
