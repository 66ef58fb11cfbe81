package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.compose.StackSpecs.isExternal;
import static skep.compose.StackSpecs.labels;
import static skep.compose.StackSpecs.scoped;
import static skep.compose.StackSpecs.texts;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import skep.compose.StackSpecs.Document;
import skep.model.ContainerOption;
import skep.model.JobSchedule;
import skep.spec.PortSpec;
import skep.spec.SelinuxRelabel;
import skep.spec.ServiceLinks;
import skep.spec.ServiceParts;
import skep.text.ImageName;
import skep.text.Value;

/// Makes the `ServiceSpec` of one service. Not thread-safe.
final class ServiceConverter {
  /// Networks that each Engine has, and no swarm.
  static final List<String> ENGINES = List.of("host", "bridge", "none");

  private static final Pattern RESTART =
      Pattern.compile("(always|unless-stopped|on-failure|no)(?::(\\d+))?");
  private static final Pattern SECCOMP =
      Pattern.compile("seccomp[:=](?!unconfined$|builtin$|\\{)(.+)", Pattern.DOTALL);
  static final String IMAGE_LABEL = "com.docker.stack.image";
  private static final String ALL = "ALL";

  /// Docker's resolver asks three servers, and the first is the node's.
  private static final int DNS_SERVERS_MAX = 2;

  private final String stack;
  private final String name;
  private final ComposeNode service;
  private final ComposeNode deploy;
  private final ComposeProject project;
  private final ComposeNode file;
  private final ComposeFaults faults;

  ServiceConverter(String stack, String name, ComposeNode service, ComposeProject project) {
    this.stack = stack;
    this.name = name;
    this.service = service;
    this.deploy = service.get("deploy").orElse(ComposeNode.text("", service.place()));
    this.project = project;
    this.file = project.tree();
    this.faults = project.faults();
  }

  private String path(String key) {
    return "services." + name + (key.isEmpty() ? "" : "." + key);
  }

  private ComposeNode.Place place(String key) {
    return service.get(key).map(ComposeNode::place).orElse(service.place());
  }

  private void fault(String key, String message) {
    faults.fault(place(key), path(key), message);
  }

  private void ignored(String key, String why) {
    if (service.has(key)) {
      faults.warn(place(key), path(key), "has no effect: " + why);
    }
  }

  /// The keys of the networks that the service is in.
  SortedSet<String> networks() {
    if (!hostMode().isEmpty()) {
      return new TreeSet<>(List.of(hostMode()));
    }
    var networks = new TreeSet<>(service.fields("networks").keySet());
    return networks.isEmpty() ? new TreeSet<>(List.of("default")) : networks;
  }

  /// `host` or `none`, when the service is in a network of its node only.
  private String hostMode() {
    var mode = service.text("network_mode");
    boolean isOnlyMode = !service.has("networks") && !service.has("ports");
    return isOnlyMode && (mode.equals("host") || mode.equals("none")) ? mode : "";
  }

  /// @param aliases under which other services want to find this one
  Value convert(SortedSet<String> aliases) {
    var image = service.text("image");
    if (image.isEmpty() && service.has("build")) {
      fault(
          "build", "`stack deploy` does not build images; use `skep up`, or name one under image:");
    } else if (image.isEmpty() && !faults.isWrong(path(""))) {
      fault("", "needs an image:");
    } else if (!image.isEmpty() && !ImageName.isValid(image)) {
      fault("image", "'%s' is not a name of an image".formatted(image));
    }
    if (service.texts("dns").size() > DNS_SERVERS_MAX && hostMode().isEmpty()) {
      faults.warn(
          place("dns"),
          path("dns"),
          "only the first %d servers are asked".formatted(DNS_SERVERS_MAX));
    }
    ignored("build", "the image is pulled, not built; `skep up` builds it");
    if (service.texts("entrypoint").isEmpty()) {
      ignored("entrypoint", "an empty one means the image's own; write [\"\"] for none");
    }
    var mode = service.text("network_mode");
    if (mode.startsWith("service:") || mode.startsWith("container:")) {
      fault(
          "network_mode",
          "tasks cannot share the network of %s, and without it their traffic would bypass a VPN;"
                  .formatted(mode)
              + " use `skep up`, which supports service:NAME, or remove the key if neither needs it");
    } else if (mode.equals("none") && hostMode().isEmpty()) {
      fault("network_mode", "none cannot be combined with networks: or ports:; remove one of them");
    } else if (service.has("network_mode") && hostMode().isEmpty()) {
      ignored("network_mode", "the service is in the networks of the stack");
    }
    var serviceLabels = new TreeMap<>(labels(stack, deploy, "labels").fields());
    serviceLabels.putAll(ScheduleLabels.of(service));
    var otherScheduler = ScheduleLabels.warning(service);
    if (!otherScheduler.isEmpty()) {
      faults.warn(place("labels"), path("labels"), otherScheduler);
    }
    serviceLabels.put(IMAGE_LABEL, Value.of(image));
    return new Document()
        .with("Name", StackSpecs.serviceName(stack, name))
        .always("Labels", new Value.Fields(serviceLabels))
        .always("TaskTemplate", task(image, aliases))
        .always("Mode", mode())
        .with("UpdateConfig", update("update_config"))
        .with("RollbackConfig", update("rollback_config"))
        .always("EndpointSpec", endpoint())
        .with("SkepDependsOn", dependencies())
        .value();
  }

  /// The condition of each service that must be ready first, by its name in the swarm.
  private Value dependencies() {
    var conditions = new TreeMap<String, Value>();
    service
        .fields("depends_on")
        .forEach(
            (other, dependency) -> {
              var condition = dependency.text("condition");
              // One that is not required may be missing.
              if (project.neighbours().fields("services").containsKey(other)) {
                conditions.put(
                    StackSpecs.serviceName(stack, other),
                    Value.of(condition.isEmpty() ? "service_started" : condition));
              }
            });
    return new Value.Fields(conditions);
  }

  private Value task(String image, SortedSet<String> aliases) {
    var task =
        new Document()
            .always("ContainerSpec", container(image))
            .always("Resources", resources())
            .present("RestartPolicy", restart())
            .always("Placement", placement())
            .always("Networks", attachments(aliases));
    service
        .get("logging")
        .ifPresent(
            logging ->
                task.always(
                    "LogDriver",
                    new Document()
                        .with("Name", logging.text("driver"))
                        .with("Options", texts(logging, "options"))
                        .value()));
    return task.always("ForceUpdate", Value.of(0)).value();
  }

  private Value container(String image) {
    var container =
        new Document()
            .with("Image", ImageName.complete(image))
            .always("Labels", containerLabels())
            .with("Command", texts(service, "entrypoint"))
            .with("Args", texts(service, "command"))
            .with("Hostname", service.text("hostname"))
            .with("Env", environment())
            .with("Dir", service.text("working_dir"))
            .with("User", service.text("user"))
            .with("Groups", texts(service, "group_add"))
            .always(
                "Privileges",
                new Document()
                    .always("CredentialSpec", Value.nothing())
                    .always("SELinuxContext", Value.nothing())
                    .always("NoNewPrivileges", Value.of(false))
                    .value())
            .with("Init", service.get("init"))
            .with("StopSignal", service.text("stop_signal"))
            .with("TTY", texts(service, "tty"))
            .with("OpenStdin", texts(service, "stdin_open"))
            .with("ReadOnly", texts(service, "read_only"))
            .with("Mounts", mounts())
            .present("Healthcheck", healthcheck())
            .with("Hosts", hosts())
            .with("DNSConfig", dns())
            .with("Secrets", files("secrets", "Secret"))
            .with("Configs", files("configs", "Config"))
            .with("Isolation", service.text("isolation"))
            .with("Sysctls", texts(service, "sysctls"))
            .with("Ulimits", ulimits())
            .with("OomScoreAdj", texts(service, "oom_score_adj"))
            .present("StopGracePeriod", nanos(service, "stop_grace_period"));
    var added = capabilities("cap_add");
    var dropped = capabilities("cap_drop");
    dropped.removeAll(added);
    return container
        .with("CapabilityAdd", Value.ofTexts(added))
        .with("CapabilityDrop", Value.ofTexts(dropped))
        .with("SkepOptions", options())
        .value();
  }

  /// Options that Docker's containers have and its services lack.
  private Value options() {
    var options = new TreeMap<String, Value>();
    for (var option : ContainerOption.ALL) {
      var node = Optional.of(service);
      for (var key : option.key().split("\\.")) {
        node = node.flatMap(within -> within.get(key));
      }
      node.map(given -> option(option, given))
          .filter(Value::isPresent)
          .ifPresent(value -> options.put(option.field(), value));
    }
    if (service.has("cgroupns_mode")) {
      options.put("CgroupnsMode", Value.of(service.text("cgroupns_mode")));
    }
    if (service.has("security_opt")) {
      options.put("SecurityOpt", Value.ofTexts(securityOptions()));
    }
    var devices = new ArrayList<>(options.getOrDefault("DeviceRequests", Value.nothing()).items());
    deploy
        .get("resources")
        .flatMap(resources -> resources.get("reservations"))
        .ifPresent(
            reserved ->
                reserved.items("devices").forEach(each -> devices.add(deviceRequest(each))));
    if (!devices.isEmpty()) {
      options.put("DeviceRequests", new Value.Items(devices));
    }
    return new Value.Fields(options);
  }

  private Value option(ContainerOption option, ComposeNode given) {
    if (option.field().equals(ContainerOption.PULL_POLICY)) {
      return pullPolicy(given.toValue().text(), option.words());
    }
    return switch (option.form()) {
      case FLAG, TEXTS, MAP -> given.toValue();
      case TEXT, COUNT, BYTES, MICROS -> option.parse(given.toValue().text());
      case DEVICES ->
          Value.list(
              given.items(),
              each ->
                  each.has("source")
                      ? Value.noFields()
                          .with("PathOnHost", each.text("source"))
                          .with(
                              "PathInContainer",
                              each.text(each.has("target") ? "target" : "source"))
                          .with(
                              "CgroupPermissions",
                              each.has("permissions") ? each.text("permissions") : "rwm")
                      : option.parse(each.toValue().text()));
      case WEIGHTS ->
          Value.list(
              given.items(),
              each ->
                  Value.noFields()
                      .with("Path", each.text("path"))
                      .with("Weight", texts(each, "weight")));
      case RATES ->
          Value.list(
              given.items(),
              each ->
                  Value.noFields()
                      .with("Path", each.text("path"))
                      .with("Rate", ServiceParts.size(each.text("rate"))));
      case REQUESTS ->
          given.items().isEmpty()
              ? new Value.Items(List.of(deviceRequest(given)))
              : Value.list(given.items(), ServiceConverter::deviceRequest);
    };
  }

  /// A request without a count and ids asks for all devices.
  private static Value deviceRequest(ComposeNode request) {
    var capabilities = request.texts("capabilities");
    return new Document()
        .with("Driver", request.text("driver"))
        .with(
            "Count",
            request.has("count")
                ? texts(request, "count")
                : request.has("device_ids") ? Value.nothing() : Value.of(-1))
        .with("DeviceIDs", texts(request, "device_ids"))
        .with(
            "Capabilities",
            new Value.Items(
                List.of(Value.ofTexts(capabilities.isEmpty() ? List.of("gpu") : capabilities))))
        .with("Options", texts(request, "options"))
        .value();
  }

  private Value pullPolicy(String policy, List<String> known) {
    if (known.contains(policy)) {
      return Value.of(policy);
    }
    if (!policy.equals("if_not_present")) {
      ignored(
          "pull_policy",
          "a node pulls an image that it does not have; with `always`, each deploy asks for a newer one");
    }
    return Value.nothing();
  }

  /// `seccomp:FILE` becomes the file's text, since the file is not on the nodes.
  private List<String> securityOptions() {
    return service.texts("security_opt").stream()
        .map(
            option -> {
              var profile = SECCOMP.matcher(option);
              if (!profile.matches()) {
                return option;
              }
              var data = project.files().data(profile.group(1));
              if (data.isEmpty()) {
                fault("security_opt", "there is no file " + profile.group(1));
              }
              return "seccomp=" + new String(data.orElse(new byte[0]), UTF_8);
            })
        .toList();
  }

  private Value environment() {
    var lines = new TreeSet<String>();
    service
        .fields("environment")
        .forEach(
            (key, value) -> lines.add(value.isNull() ? key : key + "=" + value.toValue().text()));
    return Value.ofTexts(lines);
  }

  private SortedSet<String> capabilities(String key) {
    var names = new TreeSet<String>();
    for (var given : service.texts(key)) {
      names.add(ServiceParts.capability(given));
    }
    return names.contains(ALL) ? new TreeSet<>(List.of(ALL)) : names;
  }

  private Value hosts() {
    return Value.list(service.texts("extra_hosts"), ServiceParts::host);
  }

  private Value dns() {
    return new Document()
        .with("Nameservers", texts(service, "dns"))
        .with("Search", texts(service, "dns_search"))
        .with("Options", texts(service, "dns_opt"))
        .value();
  }

  private Value ulimits() {
    var limits = new ArrayList<Value>();
    new TreeMap<>(service.fields("ulimits"))
        .forEach(
            (limit, amounts) ->
                limits.add(
                    ServiceParts.ulimit(
                        limit, texts(amounts, "soft").number(), texts(amounts, "hard").number())));
    return new Value.Items(limits);
  }

  private Value healthcheck() {
    var check = service.get("healthcheck");
    if (check.isEmpty()) {
      return Value.nothing();
    }
    if (check.get().text("disable").equals("true")) {
      return Value.noFields().with("Test", Value.ofTexts(List.of("NONE")));
    }
    return new Document()
        .with("Test", texts(check.get(), "test"))
        .with("Interval", read(check.get(), "interval", ServiceParts::healthTime))
        .with("Timeout", read(check.get(), "timeout", ServiceParts::healthTime))
        .with("StartPeriod", read(check.get(), "start_period", ServiceParts::healthTime))
        .with("StartInterval", read(check.get(), "start_interval", ServiceParts::healthTime))
        .with("Retries", texts(check.get(), "retries"))
        .value();
  }

  /// The field `key` of a mapping; nothing, and a fault, when its value cannot be valid.
  private Value read(ComposeNode node, String key, Function<String, Value> parser) {
    try {
      return node.has(key) ? parser.apply(node.text(key)) : Value.nothing();
    } catch (IllegalArgumentException e) {
      var place = node.get(key).map(ComposeNode::place).orElse(node.place());
      faults.fault(place, path(""), "%s: %s".formatted(key, e.getMessage()));
      return Value.nothing();
    }
  }

  private Value nanos(ComposeNode node, String key) {
    return read(node, key, ServiceParts::duration);
  }

  // mounts and files

  /// With `z` and `Z` of bind mounts. Docker relabels volumes without being asked.
  private Value containerLabels() {
    var all = new TreeMap<>(labels(stack, service, "labels").fields());
    all.keySet().removeIf(JobSchedule::isLabel);
    for (var link : Link.of(service)) {
      if (link.isAmbiguous(project.neighbours())) {
        all.put(
            ServiceLinks.label(link.alias()),
            Value.of(StackSpecs.serviceName(stack, link.service())));
      }
    }
    for (var volume : service.items("volumes")) {
      var option = volume.fields("bind").get("selinux");
      if (option != null && volume.text("type").equals("bind")) {
        all.put(SelinuxRelabel.label(volume.text("target")), option.toValue());
      }
    }
    return new Value.Fields(all);
  }

  private Value mounts() {
    var mounts = new ArrayList<Value>();
    for (var volume : service.items("volumes")) {
      mounts.add(mount(volume));
    }
    for (var tmpfs : service.texts("tmpfs")) {
      mounts.add(tmpfs(tmpfs));
    }
    return new Value.Items(mounts);
  }

  private Value mount(ComposeNode volume) {
    var type = volume.has("type") ? volume.text("type") : "volume";
    var source = volume.text("source");
    boolean isNamed = type.equals("volume") && !source.isEmpty();
    var bind = volume.fields("bind");
    var label = bind.get("selinux");

    for (var options : List.of("bind", "volume", "tmpfs", "image")) {
      // The z of `data:/x:z` stands under bind, also for a volume.
      boolean isOnlyLabel = options.equals("bind") && label != null && bind.size() == 1;
      if (volume.has(options) && !options.equals(type) && !isOnlyLabel) {
        fault(volume, "%s options do not fit a mount of type %s".formatted(options, type));
      }
    }
    Value mount;
    try {
      mount =
          ServiceParts.mount(
              type,
              isNamed ? scoped(stack, file, "volumes", source) : source,
              volume.text("target"),
              volume.text("read_only").equals("true"));
    } catch (IllegalArgumentException e) {
      faults.fault(volume.place(), path("volumes"), e);
      return Value.nothing();
    }
    var options = volume.get(type).orElse(ComposeNode.text("", volume.place()));
    mount = mount.withFilled("Consistency", Value.of(volume.text("consistency")));
    return switch (type) {
      case "volume" -> isNamed ? mount.with("VolumeOptions", named(options, source)) : mount;
      case "bind" -> {
        var bound =
            mount
                .withFilled("BindOptions.Propagation", Value.of(options.text("propagation")))
                .withFilled("BindOptions.CreateMountpoint", texts(options, "create_host_path"));
        yield options.has("recursive")
            ? ServiceParts.recursive(bound, options.text("recursive"))
            : bound;
      }
      case "tmpfs" ->
          mount
              .withFilled("TmpfsOptions.SizeBytes", read(options, "size", ServiceParts::size))
              .withFilled("TmpfsOptions.Mode", texts(options, "mode"));
      case "image" -> mount.withFilled("ImageOptions.Subpath", Value.of(options.text("subpath")));
      default -> {
        fault(volume, "skep has no mounts of type " + type);
        yield mount;
      }
    };
  }

  private void fault(ComposeNode volume, String message) {
    faults.fault(volume.place(), path("volumes"), message);
  }

  /// Options of a volume that has a name: its own, and those of the file's volumes.
  private Value named(ComposeNode own, String source) {
    var known = file.fields("volumes").getOrDefault(source, ComposeNode.text("", own.place()));
    var options =
        new Document().with("NoCopy", texts(own, "nocopy")).with("Subpath", own.text("subpath"));
    if (!isExternal(known)) {
      var all = new TreeMap<>(labels(stack, known, "labels").fields());
      all.putAll(texts(own, "labels").fields());
      options.always("Labels", new Value.Fields(all));
      if (known.has("driver") || known.has("driver_opts")) {
        options.always(
            "DriverConfig",
            new Document()
                .with("Name", known.text("driver"))
                .with("Options", texts(known, "driver_opts"))
                .value());
      }
    }
    return options.value();
  }

  private Value tmpfs(String text) {
    try {
      return ServiceParts.tmpfs(text);
    } catch (IllegalArgumentException e) {
      fault("tmpfs", String.valueOf(e.getMessage()));
      return Value.nothing();
    }
  }

  private Value files(String kind, String field) {
    var files = new ArrayList<Value>();
    for (var use : service.items(kind)) {
      var source = use.text("source");
      files.add(
          ServiceParts.file(
              field,
              scoped(stack, file, kind, source),
              use.has("target") ? use.text("target") : source,
              use.text("uid"),
              use.text("gid"),
              texts(use, "mode")));
    }
    files.sort(Comparator.comparing(each -> each.get(field + "Name").text()));
    return new Value.Items(files);
  }

  // networks and ports

  private Value attachments(SortedSet<String> wanted) {
    var attachments = new ArrayList<Value>();
    for (var network : networks()) {
      var use =
          service.fields("networks").getOrDefault(network, ComposeNode.text("", service.place()));
      var target = hostMode().isEmpty() ? scoped(stack, file, "networks", network) : network;
      var aliases = new ArrayList<>(use.texts("aliases"));
      if (!ENGINES.contains(target)) {
        aliases.addAll(wanted);
        var container = service.text("container_name");
        if (!container.isEmpty()) {
          aliases.add(container);
        }
        aliases.removeIf(name::equals);
        aliases.add(name);
      }
      attachments.add(
          ServiceParts.network(
              target, aliases.stream().distinct().toList(), texts(use, "driver_opts")));
    }
    attachments.sort(Comparator.comparing(each -> each.get("Target").text()));
    return new Value.Items(attachments);
  }

  private Value endpoint() {
    var given = new ArrayList<PortSpec>();
    for (var port : service.items("ports")) {
      given.add(
          new PortSpec(
              (int) texts(port, "target").number(),
              (int) texts(port, "published").number(),
              port.text("protocol"),
              port.text("mode"),
              Value.noFields(),
              PortSpec.hostIps(port.text("host_ip"), port.text("mode"))));
    }
    var ports = new ArrayList<>(PortSpec.merged(given).stream().map(PortSpec::toValue).toList());
    // Docker's client 28 keeps the order of ports that are published alike.
    ports.sort(Comparator.comparingLong(port -> port.get("PublishedPort").number()));
    return new Document()
        .with("Mode", deploy.text("endpoint_mode"))
        .with("Ports", new Value.Items(ports))
        .value();
  }

  // deploy

  /// A value that may stand under `deploy` or, as in older files, in the service itself.
  private Value either(ComposeNode under, String key, String older, Function<String, Value> read) {
    var own = read(service, older, read);
    var known = read(under, key, read);
    if (own.isPresent() && known.isPresent() && !own.equals(known)) {
      fault(older, "deploy says %s; leave one out".formatted(under.text(key)));
    }
    return known.isPresent() ? known : own;
  }

  private boolean isScheduled() {
    return ScheduleLabels.of(service).containsKey(JobSchedule.LABEL);
  }

  /// A schedule makes a service a job.
  private Value mode() {
    var mode = deploy.text("mode");
    if (isScheduled()) {
      mode = mode.startsWith("global") ? "global-job" : "replicated-job";
    }
    var replicas = either(deploy, "replicas", "scale", text -> Value.of(Long.parseLong(text)));
    if (mode.startsWith("global") && replicas.isPresent()) {
      fault("deploy", "a %s service has no replicas".formatted(mode));
    }
    return switch (mode) {
      case "global" -> Value.noFields().with("Global", Value.noFields());
      case "global-job" -> Value.noFields().with("GlobalJob", Value.noFields());
      case "replicated-job" ->
          Value.noFields()
              .with(
                  "ReplicatedJob",
                  Value.noFields()
                      .with("MaxConcurrent", replicas)
                      .with("TotalCompletions", replicas));
      default -> Value.noFields().with("Replicated", Value.noFields().with("Replicas", replicas));
    };
  }

  private Value resources() {
    var resources = deploy.get("resources").orElse(ComposeNode.text("", service.place()));
    var none = ComposeNode.text("", service.place());
    var limits = resources.get("limits").orElse(none);
    var reservations = resources.get("reservations").orElse(none);
    var all = new Document();
    var limited =
        new Document()
            .with("NanoCPUs", either(limits, "cpus", "cpus", ServiceParts::cpus))
            .with("MemoryBytes", either(limits, "memory", "mem_limit", ServiceParts::memory))
            .with(
                "Pids",
                either(limits, "pids", "pids_limit", text -> Value.of(Long.parseLong(text))))
            .value();
    if (resources.has("limits") || limited.isTrue()) {
      all.always("Limits", limited);
    }
    var reserved =
        new Document()
            .with("NanoCPUs", read(reservations, "cpus", ServiceParts::cpus))
            .with(
                "MemoryBytes",
                either(reservations, "memory", "mem_reservation", ServiceParts::memory))
            .with("GenericResources", generic(reservations))
            .value();
    if (resources.has("reservations") || reserved.isTrue()) {
      all.always("Reservations", reserved);
    }
    return all.present("SwapBytes", swap(limited.get("MemoryBytes").number()))
        .present("MemorySwappiness", texts(service, "mem_swappiness"))
        .value();
  }

  /// `memswap_limit` is the limit of memory and swap together; -1 is unlimited swap.
  private Value swap(long memory) {
    if (service.text("memswap_limit").equals("-1")) {
      return Value.of(-1);
    }
    var both = read(service, "memswap_limit", ServiceParts::size);
    if (!both.isTrue()) {
      return Value.nothing();
    }
    if (memory == 0 || both.number() < memory) {
      fault("memswap_limit", "needs a mem_limit that is not higher");
    }
    return Value.of(both.number() - memory);
  }

  private static Value generic(ComposeNode reservations) {
    var resources = new ArrayList<Value>();
    for (var each : reservations.items("generic_resources")) {
      each.get("discrete_resource_spec")
          .ifPresent(
              spec ->
                  resources.add(
                      Value.noFields()
                          .with(
                              "DiscreteResourceSpec",
                              new Document()
                                  .with("Kind", spec.text("kind"))
                                  .with("Value", texts(spec, "value"))
                                  .value())));
    }
    return new Value.Items(resources);
  }

  private Value restart() {
    var policy = deploy.get("restart_policy");
    if (policy.isPresent()) {
      var known = new Document().with("Condition", policy.get().text("condition"));
      return known
          .present("Delay", nanos(policy.get(), "delay"))
          .present("MaxAttempts", texts(policy.get(), "max_attempts"))
          .present("Window", nanos(policy.get(), "window"))
          .value();
    }
    boolean isOnce = !service.has("restart") || service.text("restart").equals("no");
    if (isOnce && (isAwaited() || isScheduled())) {
      return Value.noFields().with("Condition", Value.of("on-failure"));
    }
    if (!service.has("restart")) {
      return Value.nothing();
    }
    var restart = RESTART.matcher(service.text("restart"));
    if (!restart.matches()) {
      fault(
          "restart",
          "'%s' is not always, unless-stopped, on-failure[:N] or no"
              .formatted(service.text("restart")));
      return Value.nothing();
    }
    if (restart.group(1).equals("no")) {
      ignored(
          "restart",
          "a swarm replaces tasks that end; write deploy.restart_policy.condition: none, or use `skep up`");
      return Value.nothing();
    }
    var attempts = Optional.ofNullable(restart.group(2)).filter(text -> !text.matches("0+"));
    return new Document()
        .with("Condition", restart.group(1).equals("on-failure") ? "on-failure" : "any")
        .with(
            "MaxAttempts",
            attempts.map(text -> Value.of(Long.parseLong(text))).orElse(Value.nothing()))
        .value();
  }

  /// Whether other services wait until this one has completed. It does not start again then, as in
  /// Compose.
  private boolean isAwaited() {
    return file.fields("services").values().stream()
        .map(other -> other.fields("depends_on").get(name))
        .anyMatch(
            use -> use != null && use.text("condition").equals("service_completed_successfully"));
  }

  private Value placement() {
    var placement = deploy.get("placement").orElse(ComposeNode.text("", service.place()));
    var preferences =
        placement.items("preferences").stream()
            .map(each -> ServiceParts.spread(each.text("spread")))
            .toList();
    var constraints = new ArrayList<>(placement.texts("constraints"));
    constraints.addAll(platform());
    return new Document()
        .with("Constraints", Value.ofTexts(constraints))
        .with("Preferences", new Value.Items(preferences))
        .with("MaxReplicas", texts(placement, "max_replicas_per_node"))
        .value();
  }

  /// `OS[/ARCHITECTURE[/VARIANT]]` as constraints. The field `Platforms` is not the place for it:
  /// that belongs to the image, and every client replaces it with the registry's response.
  private List<String> platform() {
    var parts = service.text("platform").split("/", -1);
    if (parts[0].isEmpty()) {
      return List.of();
    }
    var os = "node.platform.os==" + parts[0];
    if (parts.length == 1) {
      return List.of(os);
    }
    // Engines name their architecture as `uname -m` does.
    var architecture =
        switch (parts[1]) {
          case "amd64" -> "x86_64";
          case "arm64" -> "aarch64";
          case "386" -> "i686";
          case "arm" -> "arm%sl".formatted(parts.length > 2 ? parts[2] : "v7");
          default -> parts[1];
        };
    return List.of(os, "node.platform.arch==" + architecture);
  }

  private Value update(String key) {
    var update = deploy.get(key);
    if (update.isEmpty()) {
      return Value.nothing();
    }
    var known = update.get();
    return new Document()
        .always("Parallelism", known.has("parallelism") ? texts(known, "parallelism") : Value.of(1))
        .with("Delay", nanos(known, "delay"))
        .with("FailureAction", known.text("failure_action"))
        .with("Monitor", nanos(known, "monitor"))
        .always(
            "MaxFailureRatio",
            known.has("max_failure_ratio") ? texts(known, "max_failure_ratio") : Value.of(0))
        .always("Order", Value.of(known.text("order")))
        .value();
  }
}
