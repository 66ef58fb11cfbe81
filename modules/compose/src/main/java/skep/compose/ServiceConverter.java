package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.compose.StackSpecs.labels;
import static skep.compose.StackSpecs.texts;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.compose.StackSpecs.Document;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.JobSchedule;
import skep.model.ServiceRules;
import skep.spec.ContainerOption;
import skep.spec.SelinuxRelabel;
import skep.spec.ServiceLinks;
import skep.spec.ServiceParts;
import skep.text.ImageName;
import skep.text.Value;

/// Makes the `ServiceSpec` of one service. Not thread-safe.
final class ServiceConverter {
  private static final Pattern SECCOMP =
      Pattern.compile("seccomp[:=](?!unconfined$|builtin$|\\{)(.+)", Pattern.DOTALL);
  private static final String ALL = "ALL";

  /// Docker's resolver asks three servers, and the first is the node's.
  private static final int DNS_SERVERS_MAX = 2;

  private final ServiceReader reader;
  private final String stack;
  private final String name;
  private final ComposeNode service;
  private final ComposeNode deploy;
  private final ComposeProject project;
  private final MountConverter mounts;
  private final ServiceNetworks networks;
  private final ServiceDeployRules rules;

  ServiceConverter(String stack, String name, ComposeNode service, ComposeProject project) {
    this.reader = new ServiceReader(stack, name, service, project);
    this.mounts = new MountConverter(reader);
    this.networks = new ServiceNetworks(reader);
    this.rules = new ServiceDeployRules(reader);
    this.stack = stack;
    this.name = name;
    this.service = service;
    this.deploy = reader.deploy();
    this.project = project;
  }

  /// The keys of the networks that the service is in.
  SortedSet<String> networks() {
    return networks.networks();
  }

  /// @param aliases under which other services want to find this one
  Value convert(SortedSet<String> aliases) {
    var image = service.text("image");
    if (image.isEmpty() && service.has("build")) {
      reader.fault(
          "build", "`stack deploy` does not build images; use `skep up`, or name one under image:");
    } else if (image.isEmpty() && !reader.faults().isWrong(reader.path(""))) {
      reader.fault("", "needs an image:");
    } else if (!image.isEmpty() && !ImageName.isValid(image)) {
      reader.fault("image", "'%s' is not a name of an image".formatted(image));
    }
    if (service.texts("dns").size() > DNS_SERVERS_MAX && networks.hostMode().isEmpty()) {
      reader
          .faults()
          .warn(
              reader.place("dns"),
              reader.path("dns"),
              "only the first %d servers are asked".formatted(DNS_SERVERS_MAX));
    }
    reader.ignored("build", "the image is pulled, not built; `skep up` builds it");
    if (service.texts("entrypoint").isEmpty()) {
      reader.ignored("entrypoint", "an empty one means the image's own; write [\"\"] for none");
    }
    var mode = service.text("network_mode");
    if (mode.startsWith("service:") || mode.startsWith("container:")) {
      reader.fault(
          "network_mode",
          "tasks cannot share the network of %s, and without it their traffic would bypass a VPN;"
                  .formatted(mode)
              + " use `skep up`, which supports service:NAME, or remove the key if neither needs it");
    } else if (mode.equals("none") && networks.hostMode().isEmpty()) {
      reader.fault(
          "network_mode", "none cannot be combined with networks: or ports:; remove one of them");
    } else if (!mode.isEmpty() && networks.hostMode().isEmpty()) {
      reader.ignored("network_mode", "the service is in the networks of the stack");
    }
    var serviceLabels = new TreeMap<>(labels(stack, deploy, "labels").fields());
    serviceLabels.putAll(ScheduleLabels.of(service));
    var otherScheduler = ScheduleLabels.warning(service);
    if (!otherScheduler.isEmpty()) {
      reader.faults().warn(reader.place("labels"), reader.path("labels"), otherScheduler);
    }
    if (ServiceRules.areStated(serviceLabels) && !service.text("container_name").isEmpty()) {
      serviceLabels.put(ComposeLabels.CONTAINER_NAME, Value.of(service.text("container_name")));
    }
    serviceLabels.put(ClusterObject.STACK_IMAGE_LABEL, Value.of(image));
    return new Document()
        .with("Name", StackSpecs.serviceName(stack, name))
        .always("Labels", new Value.Fields(serviceLabels))
        .always("TaskTemplate", task(image, aliases))
        .always("Mode", rules.mode())
        .with("UpdateConfig", rules.update("update_config"))
        .with("RollbackConfig", rules.update("rollback_config"))
        .always("EndpointSpec", networks.endpoint())
        .with("SkepDependsOn", dependencies())
        .value();
  }

  /// The condition of each service that must be ready first, by its name in the swarm.
  private Value dependencies() {
    var conditions = new TreeMap<String, Value>();
    service
        .fields("depends_on")
        .forEach((other, dependency) -> {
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
            .always("Resources", rules.resources())
            .present("RestartPolicy", rules.restart())
            .always("Placement", rules.placement())
            .always("Networks", networks.attachments(aliases));
    service
        .get("logging")
        .ifPresent(logging ->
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
            .with("Env", environment(service))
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
            .with("Mounts", mounts.mounts())
            .present("Healthcheck", healthcheck())
            .with("Hosts", hosts())
            .with("DNSConfig", dns())
            .with("Secrets", mounts.files("secrets", "Secret"))
            .with("Configs", mounts.files("configs", "Config"))
            .with("Isolation", service.text("isolation"))
            .with("Sysctls", texts(service, "sysctls"))
            .with("Ulimits", ulimits())
            .with("OomScoreAdj", texts(service, "oom_score_adj"))
            .present("StopGracePeriod", reader.nanos(service, "stop_grace_period"));
    var added = capabilities("cap_add");
    var dropped = capabilities("cap_drop");
    dropped.removeAll(added);
    return container
        .with("CapabilityAdd", Value.ofTexts(added))
        .with("CapabilityDrop", Value.ofTexts(dropped))
        .with("SkepOptions", options())
        .with(
            "SkepHooks",
            new Document()
                .with("PostStart", hooks("post_start"))
                .with("PreStop", hooks("pre_stop"))
                .value())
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
        .ifPresent(reserved ->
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
          given instanceof ComposeNode.Scalar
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
      reader.ignored(
          "pull_policy",
          "a node pulls an image that it does not have; with `always`, each deploy asks for a newer one");
    }
    return Value.nothing();
  }

  /// `seccomp:FILE` becomes the file's text, since the file is not on the nodes.
  private List<String> securityOptions() {
    return service.texts("security_opt").stream()
        .map(option -> {
          var profile = SECCOMP.matcher(option);
          if (!profile.matches()) {
            return option;
          }
          var data = project.files().data(profile.group(1));
          if (data.isEmpty()) {
            reader.fault("security_opt", "there is no file " + profile.group(1));
          }
          return "seccomp=" + new String(data.orElse(new byte[0]), UTF_8);
        })
        .toList();
  }

  private Value hooks(String key) {
    if (service.items(key).stream().anyMatch(hook -> hook.texts("command").isEmpty())) {
      reader.fault(key, "each hook needs a command:");
    }
    return Value.list(
        service.items(key),
        hook ->
            new Document()
                .with("Command", texts(hook, "command"))
                .with("User", hook.text("user"))
                .with("Privileged", texts(hook, "privileged"))
                .with("Dir", hook.text("working_dir"))
                .with("Env", environment(hook))
                .value());
  }

  private static Value environment(ComposeNode owner) {
    var lines = new TreeSet<String>();
    owner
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
        .forEach((limit, amounts) ->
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
        .with("Interval", reader.read(check.get(), "interval", ServiceParts::healthTime))
        .with("Timeout", reader.read(check.get(), "timeout", ServiceParts::healthTime))
        .with("StartPeriod", reader.read(check.get(), "start_period", ServiceParts::healthTime))
        .with("StartInterval", reader.read(check.get(), "start_interval", ServiceParts::healthTime))
        .with("Retries", texts(check.get(), "retries"))
        .value();
  }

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
}
