package skep.compose;

import static skep.compose.Shape.ANY;
import static skep.compose.Shape.CPUS;
import static skep.compose.Shape.DECIMAL;
import static skep.compose.Shape.DURATION;
import static skep.compose.Shape.FLAG;
import static skep.compose.Shape.MODE;
import static skep.compose.Shape.SIZE;
import static skep.compose.Shape.TEXT;
import static skep.compose.Shape.WHOLE;
import static skep.compose.Shape.choice;
import static skep.compose.Shape.key;
import static skep.compose.Shape.list;
import static skep.compose.Shape.map;
import static skep.compose.Shape.struct;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.compose.Shape.KnownKey;
import skep.model.CanaryRule;
import skep.spec.BackupOptions;
import skep.spec.ContainerOption;
import skep.spec.ProjectBackup;
import skep.spec.RoutePage;

/// The table of all keys that Docker's schema 3.13 and today's Compose Specification have: what
/// each may hold and what becomes of it in a swarm.
final class ComposeKeys {
  private static final String LATER = "containers of a swarm do not get it yet";
  private static final String SYSTEM = "a swarm has no such setting";

  private static final Shape TEXTS = list(TEXT).or(TEXT).longForm(LongForms::list).unique();
  private static final Shape COMMAND = list(TEXT).or(TEXT).longForm(LongForms::command).replaced();
  private static final Shape PAIRS =
      map(TEXT.nullable()).or(list(TEXT)).longForm(LongForms::labels);
  private static final Shape ENVIRONMENT =
      map(TEXT.nullable()).or(list(TEXT)).longForm(LongForms::environment);
  private static final Shape OPTIONS = map(TEXT.nullable()).longForm(LongForms::labels);

  private static final Shape HEALTHCHECK =
      struct(
          key("disable", FLAG),
          key("test", list(TEXT).or(TEXT).longForm(LongForms::test).replaced()),
          key("interval", DURATION),
          key("timeout", DURATION),
          key("retries", WHOLE),
          key("start_period", DURATION),
          key("start_interval", DURATION));

  private static final Shape HOOKS =
      list(
          struct(
              key("command", COMMAND),
              key("user", TEXT),
              key("privileged", FLAG),
              key("working_dir", TEXT),
              key("environment", ENVIRONMENT)));

  private static final Shape UPDATE =
      struct(
          key("parallelism", WHOLE),
          key("delay", DURATION),
          key("failure_action", choice("pause", "continue", "rollback")),
          key("monitor", DURATION),
          key("max_failure_ratio", DECIMAL),
          key("order", choice("start-first", "stop-first")));

  private static final Shape DEPLOY =
      struct(
          key("mode", choice("replicated", "global", "replicated-job", "global-job")),
          key("replicas", WHOLE),
          key("endpoint_mode", choice("vip", "dnsrr")),
          key("labels", PAIRS),
          key("update_config", UPDATE),
          key("rollback_config", UPDATE),
          key(
              "restart_policy",
              struct(
                  key("condition", choice("none", "on-failure", "any", "unless-stopped")),
                  key("delay", DURATION),
                  key("max_attempts", WHOLE),
                  key("window", DURATION))),
          key(
              "placement",
              struct(
                  key("constraints", list(TEXT).unique()),
                  key("preferences", list(struct(key("spread", TEXT)))),
                  key("max_replicas_per_node", WHOLE))),
          key(
              "resources",
              struct(
                  key("limits", struct(key("cpus", CPUS), key("memory", SIZE), key("pids", WHOLE))),
                  key(
                      "reservations",
                      struct(
                          key("cpus", CPUS),
                          key("memory", SIZE),
                          key(
                              "generic_resources",
                              list(
                                  struct(
                                      key(
                                          "discrete_resource_spec",
                                          struct(key("kind", TEXT), key("value", WHOLE)))))),
                          key("devices", list(Shape.DEVICE_REQUEST)))))));

  private static final Shape PORT =
      struct(
              key("target", WHOLE),
              key("published", WHOLE),
              key("protocol", choice("tcp", "udp", "sctp")),
              key("mode", choice("ingress", "host")),
              key("host_ip", TEXT),
              key("name", TEXT).needless(),
              key("app_protocol", TEXT).needless())
          .or(TEXT);

  private static final Shape VOLUME =
      struct(
              key("type", choice("volume", "bind", "tmpfs", "image", "npipe", "cluster")),
              key("source", TEXT),
              key("target", TEXT),
              key("read_only", FLAG),
              key("consistency", TEXT),
              key(
                  "bind",
                  struct(
                      key(
                          "propagation",
                          choice("rprivate", "private", "rshared", "shared", "rslave", "slave")),
                      key("create_host_path", FLAG),
                      key("recursive", choice("enabled", "disabled", "writable", "readonly")),
                      key("selinux", choice("z", "Z")))),
              key(
                  "volume",
                  struct(key("nocopy", FLAG), key("subpath", TEXT), key("labels", PAIRS))),
              key("tmpfs", struct(key("size", SIZE), key("mode", MODE))),
              key("image", struct(key("subpath", TEXT))),
              key("cluster", ANY).refused("skep has no cluster volumes"))
          .or(TEXT)
          .longForm(LongForms::volume);

  private static final Shape FILES =
      list(struct(
                  key("source", TEXT),
                  key("target", TEXT),
                  key("uid", TEXT),
                  key("gid", TEXT),
                  key("mode", MODE))
              .or(TEXT)
              .longForm(node -> LongForms.named(node, "source")))
          .identity(node -> node.text(node.isSet("target") ? "target" : "source"));

  private static final Shape NETWORKS =
      map(struct(
                  key("aliases", TEXTS),
                  key("driver_opts", OPTIONS),
                  key("ipv4_address", TEXT),
                  key("ipv6_address", TEXT),
                  key("link_local_ips", TEXTS).ignored(SYSTEM),
                  key("mac_address", TEXT).ignored(SYSTEM),
                  key("interface_name", TEXT).ignored(LATER),
                  key("priority", WHOLE).needless(),
                  key("gw_priority", WHOLE).ignored(LATER))
              .nullable())
          .or(list(TEXT))
          .longForm(LongForms::names);

  private static final Shape ENV_FILES =
      list(struct(key("path", TEXT), key("required", FLAG), key("format", choice("raw"))).or(TEXT))
          .or(TEXT)
          .longForm(LongForms::list);

  private static final Shape SERVICE =
      struct(
              key("image", TEXT),
              key("build", ANY),
              key("command", COMMAND),
              key("entrypoint", COMMAND),
              key("environment", ENVIRONMENT),
              key("env_file", ENV_FILES),
              key(
                  "extends",
                  struct(key("service", TEXT), key("file", TEXT))
                      .or(TEXT)
                      .longForm(node -> LongForms.named(node, "service"))),
              key("profiles", TEXTS),
              key("deploy", DEPLOY),
              key(
                  CanaryRule.KEY,
                  struct(key("duration", TEXT), key("share", TEXT))
                      .or(TEXT)
                      .longForm(node -> LongForms.named(node, "duration"))),
              key("labels", PAIRS),
              key("label_file", TEXTS),
              key("hostname", TEXT),
              key("user", TEXT),
              key("group_add", list(TEXT).unique()),
              key("working_dir", TEXT),
              key("tty", FLAG),
              key("stdin_open", FLAG),
              key("read_only", FLAG),
              key("init", FLAG),
              key("stop_signal", TEXT),
              key("stop_grace_period", DURATION),
              key("isolation", TEXT),
              key("oom_score_adj", WHOLE),
              key("sysctls", PAIRS),
              key("cap_add", list(TEXT).unique()),
              key("cap_drop", list(TEXT).unique()),
              key("dns", TEXTS),
              key("dns_search", TEXTS),
              key("dns_opt", TEXTS),
              key("extra_hosts", map(TEXTS).or(list(TEXT)).longForm(LongForms::hosts).unique()),
              key(
                  "ulimits",
                  map(
                      struct(key("soft", WHOLE), key("hard", WHOLE))
                          .or(WHOLE)
                          .longForm(LongForms::ulimit))),
              key("healthcheck", HEALTHCHECK),
              key(
                  "logging",
                  struct(key("driver", TEXT), key("options", OPTIONS))
                      .identity(node -> node.text("driver"))),
              key("volumes", list(VOLUME).identity(node -> node.text("target"))),
              key("tmpfs", TEXTS),
              key("secrets", FILES),
              key("configs", FILES),
              key("networks", NETWORKS),
              key("network_mode", TEXT),
              key("ports", ports(false)),
              key("restart", TEXT),
              key(
                  "depends_on",
                  map(struct(
                              key(
                                  "condition",
                                  choice(
                                      "service_started",
                                      "service_healthy",
                                      "service_completed_successfully")),
                              key("restart", FLAG),
                              key("required", FLAG))
                          .nullable())
                      .or(list(TEXT))
                      .longForm(LongForms::names)),
              key("container_name", TEXT),
              key("links", TEXTS),
              key("external_links", TEXTS).ignored("put both on one network"),
              key("platform", TEXT),
              key("scale", WHOLE),
              key("cpus", CPUS),
              key("mem_limit", SIZE),
              key("mem_reservation", SIZE),
              key("memswap_limit", TEXT),
              key("mem_swappiness", WHOLE),
              key("pids_limit", WHOLE),
              key("expose", list(TEXT).unique()).needless(),
              key("attach", FLAG).needless(),
              key("develop", ANY).needless(),
              key("pull_policy", TEXT),
              key("cgroupns_mode", TEXT),
              key("cpu_count", WHOLE).ignored("it is for Windows"),
              key("cpu_percent", DECIMAL).ignored("it is for Windows"),
              key("mac_address", TEXT).ignored(SYSTEM),
              key("pull_refresh_after", TEXT)
                  .ignored("a node pulls an image that it does not have"),
              key("pre_start", ANY)
                  .refused(
                      "the service would start without these steps; make each a service, and await"
                          + " it with depends_on and condition: service_completed_successfully"),
              key("post_start", HOOKS),
              key("pre_stop", HOOKS),
              key("credential_spec", ANY).refused("it is for Windows; leave it out"),
              key("models", ANY).refused("run the model as a service"),
              key("provider", ANY).refused("run the service from an image"),
              key("use_api_socket", FLAG).refused("mount /var/run/docker.sock in volumes"),
              key("volume_driver", TEXT).refused("name the driver of each volume under volumes"),
              key("volumes_from", TEXTS).refused("mount the same named volume in both services"))
          .with(options());

  /// Keys of the options that Docker's containers have and its services lack. `a.b` is the key `b`
  /// of the mapping `a`.
  private static List<KnownKey> options() {
    var keys = new ArrayList<KnownKey>();
    var inner = new TreeMap<String, List<KnownKey>>();
    for (var option : ContainerOption.ALL) {
      int dot = option.key().indexOf('.');
      if (dot >= 0) {
        inner
            .computeIfAbsent(option.key().substring(0, dot), _ -> new ArrayList<>())
            .add(key(option.key().substring(dot + 1), Shape.of(option)));
      } else if (!option.key().isEmpty()) {
        keys.add(key(option.key(), Shape.of(option)));
      }
    }
    inner.forEach((name, under) -> keys.add(key(name, struct().with(under))));
    return keys;
  }

  private static final KnownKey EXTERNAL = key("external", struct(key("name", TEXT)).or(FLAG));

  private static final Shape NETWORK =
      struct(
              key("name", TEXT),
              key("driver", TEXT),
              key("driver_opts", OPTIONS),
              key(
                  "ipam",
                  struct(
                      key("driver", TEXT),
                      key(
                          "config",
                          list(struct(
                                  key("subnet", TEXT),
                                  key("ip_range", TEXT),
                                  key("gateway", TEXT),
                                  key("aux_addresses", OPTIONS)))
                              .identity(node -> node.text("subnet"))),
                      key("options", OPTIONS))),
              EXTERNAL,
              key("internal", FLAG),
              key("attachable", FLAG),
              key("enable_ipv4", FLAG),
              key("enable_ipv6", FLAG),
              key("labels", PAIRS))
          .nullable()
          .longForm(LongForms::external);

  private static final Shape STORED_VOLUME =
      struct(
              key("name", TEXT),
              key("driver", TEXT),
              key("driver_opts", OPTIONS),
              EXTERNAL,
              key("labels", PAIRS),
              key("x-cluster-spec", ANY).refused("skep has no cluster volumes"))
          .nullable()
          .longForm(LongForms::external);

  private static Shape stored(KnownKey... more) {
    var keys = new KnownKey[more.length + 6];
    System.arraycopy(more, 0, keys, 0, more.length);
    keys[more.length] = key("name", TEXT);
    keys[more.length + 1] = key("file", TEXT);
    keys[more.length + 2] = key("environment", TEXT);
    keys[more.length + 3] = EXTERNAL;
    keys[more.length + 4] = key("labels", PAIRS);
    keys[more.length + 5] = key("template_driver", choice("golang"));
    return struct(keys).longForm(LongForms::external);
  }

  private static final Shape FILE =
      struct(
          key("version", TEXT),
          key("name", TEXT),
          key(
              "include",
              list(
                  struct(key("path", TEXTS), key("env_file", TEXTS), key("project_directory", TEXT))
                      .or(TEXT)
                      .longForm(node -> LongForms.named(node, "path")))),
          key("services", map(SERVICE)),
          key("networks", map(NETWORK)),
          key("volumes", map(STORED_VOLUME)),
          key("secrets", map(stored(key("driver", TEXT), key("driver_opts", OPTIONS)))),
          key("configs", map(stored(key("content", TEXT)))),
          key(ProjectBackup.KEY, backup()),
          key(PageFiles.KEY, pages()),
          // A service that uses one is refused.
          key("models", ANY).needless());

  private static Shape pages() {
    return struct(
        Stream.of(RoutePage.values()).map(page -> key(page.key(), TEXT)).toArray(KnownKey[]::new));
  }

  private static Shape backup() {
    return struct(
        Stream.concat(
                ProjectBackup.NAMES.stream().map(name -> key(name, TEXT)),
                Stream.of(
                    key(ProjectBackup.EXCLUDE, TEXTS),
                    key(BackupOptions.LIVE, TEXTS),
                    key(
                        ProjectBackup.DUMP,
                        map(struct(key("volume", TEXT), key("command", TEXT), key("load", TEXT)))),
                    key(ProjectBackup.STANDBY, TEXT),
                    key(ProjectBackup.VERIFY_COMMAND, map(TEXT).or(TEXT))))
            .toArray(KnownKey[]::new));
  }

  private static final String BUILDER = "build the image yourself, and use `skep image push`";

  private static final Shape BUILD =
      struct(
              key("context", TEXT),
              key("dockerfile", TEXT),
              key("dockerfile_inline", TEXT),
              key("target", TEXT),
              key("args", ENVIRONMENT),
              key("labels", PAIRS),
              key("secrets", FILES),
              key("ssh", PAIRS),
              key("additional_contexts", PAIRS),
              key("cache_from", TEXTS),
              key("cache_to", TEXTS),
              key("no_cache", FLAG),
              key("pull", FLAG),
              key("network", TEXT),
              key("extra_hosts", map(TEXTS).or(list(TEXT)).longForm(LongForms::hosts).unique()),
              key("shm_size", SIZE),
              key("tags", TEXTS),
              key("platforms", TEXTS),
              key("no_cache_filter", TEXTS).ignored(BUILDER),
              key("entitlements", TEXTS).ignored(BUILDER),
              key("privileged", FLAG).ignored(BUILDER),
              key("ulimits", ANY).ignored(BUILDER),
              key("provenance", TEXT).ignored("nodes get the image without attestations"),
              key("sbom", TEXT).ignored("nodes get the image without attestations"),
              key("isolation", TEXT).ignored("it is for Windows"))
          .or(TEXT)
          .longForm(node -> LongForms.named(node, "context"));

  private static final Shape COMPOSE_SERVICE =
      SERVICE.replacing(
          key("build", BUILD),
          key("ports", ports(true)),
          key(
              "volumes",
              list(VOLUME.longForm(LongForms::lenientVolume))
                  .identity(node -> node.text("target"))),
          key("volumes_from", TEXTS),
          key(
              "env_file",
              ENV_FILES.identity(
                  file -> file.has("path") ? file.text("path") : file.toValue().text())));

  private ComposeKeys() {}

  private static Shape ports(boolean takesAnyAddress) {
    return list(PORT.longForm(node -> LongForms.port(node, takesAnyAddress)))
        .longForm(LongForms::flat)
        .identity(LongForms::portIdentity);
  }

  /// What a whole file may say.
  static Shape file(Dialect dialect) {
    return FILE.replacing(key("services", map(service(dialect))));
  }

  /// What one service may say.
  static Shape service(Dialect dialect) {
    return dialect == Dialect.STACK ? SERVICE : COMPOSE_SERVICE;
  }
}
