scrape_configs:
  - job_name: nodes
    dockerswarm_sd_configs: [{host: "unix:///run/skep/skep.sock", role: nodes}]
  - job_name: services
    dockerswarm_sd_configs: [{host: "unix:///run/skep/skep.sock", role: services}]
  - job_name: tasks
    dockerswarm_sd_configs: [{host: "unix:///run/skep/skep.sock", role: tasks}]
  - job_name: containers
    docker_sd_configs: [{host: "unix:///run/skep/skep.sock"}]
  - job_name: skep
    scrape_interval: 1s
    static_configs: [{targets: ["127.0.0.1:9323"]}]
