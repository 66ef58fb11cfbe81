package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.AccessMode;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.HealthCheck;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.InternetProtocol;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.PortBinding;
import com.github.dockerjava.api.model.Ports;
import com.github.dockerjava.api.model.PropagationMode;
import com.github.dockerjava.api.model.SELContext;
import com.github.dockerjava.api.model.Ulimit;
import com.github.dockerjava.api.model.Volume;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.core.orchestrator.ContainerLabels;
import skep.core.volumes.TypedMount;
import skep.core.volumes.TypedMount.HostBind;
import skep.core.volumes.TypedMount.ImageMount;
import skep.core.volumes.TypedMount.ProjectVolumeMount;
import skep.core.volumes.TypedMount.TmpfsMount;
import skep.core.volumes.TypedMount.TreeBind;
import skep.core.volumes.TypedMount.UnknownMount;
import skep.core.volumes.TypedMount.VolumeMount;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.DnsConfig;
import skep.model.ContainerSpec.HealthConfig;
import skep.model.GenericResource;
import skep.model.NodeDescription;
import skep.model.PortConfig;
import skep.model.Task;
import skep.protocol.TaskTransfers;
import skep.spec.ContainerOption;
import skep.spec.SelinuxRelabel;
import skep.spec.SoftMemoryLimit;
import skep.spec.TmpfsOptions;
import skep.spec.template.TaskTemplate;
import skep.text.Value;

/// The request to Docker for a task's container.
///
/// Ports published through the ingress get one of `hostPorts`, where the ingress of every node
/// reaches the task. Host-mode ports get the requested port.
///
/// @param hasSelinux whether the Engine confines containers with SELinux
record ContainerRequest(
    Task task,
    String clusterId,
    NodeDescription node,
    boolean hasSelinux,
    List<PortConfig> hostPorts) {
  private static final String SECURITY = "SecurityOpt";

  /// Docker refuses a lower soft limit of memory, and one above the hard limit.
  private static final long SOFT_LIMIT_MIN_BYTES = 6L << 20;

  /// Host directories that the daemon does not see under systemd.
  static final List<String> HIDDEN_BY_UNIT =
      List.of("/home", "/root", "/run/user", "/tmp", "/var/tmp");

  /// `web.1.<task id>`, as in Swarm.
  String name() {
    return task.name() + "." + task.id();
  }

  /// @throws IllegalArgumentException when Docker does not support a part of the spec
  CreateContainerCmd fill(CreateContainerCmd command) {
    var spec = task.spec().containerSpec();
    var templates = new TaskTemplate(task, node);
    command
        .withName(name())
        .withLabels(labels())
        .withEnv(
            Stream.concat(
                    spec.env().stream().map(templates),
                    GenericResource.environment(task.genericResources()).stream())
                .toList())
        .withTty(spec.tty())
        .withStdinOpen(spec.openStdin())
        .withStopTimeout(Math.toIntExact(spec.stopGrace().toSeconds()))
        .withExposedPorts(
            task.endpoint().ports().stream().map(ContainerRequest::exposed).distinct().toList())
        .withHostConfig(hostConfig(spec, templates));
    if (TaskTransfers.WITH_INPUT.equals(spec.labels().get(TaskTransfers.ATTACH_LABEL))) {
      command.withStdInOnce(true);
    }
    if (!spec.command().isEmpty()) {
      command.withEntrypoint(spec.command());
    }
    if (!spec.args().isEmpty()) {
      command.withCmd(spec.args());
    }
    if (!spec.hostname().isEmpty()) {
      command.withHostName(templates.apply(spec.hostname()));
    }
    if (!spec.dir().isEmpty()) {
      command.withWorkingDir(spec.dir());
    }
    if (!spec.user().isEmpty()) {
      command.withUser(spec.user());
    }
    if (!spec.stopSignal().isEmpty()) {
      command.withStopSignal(spec.stopSignal());
    }
    var domain = spec.options().get(ContainerOption.DOMAIN_NAME).text();
    if (!domain.isEmpty()) {
      command.withDomainName(domain);
    }
    spec.healthcheck().ifPresent(check -> command.withHealthcheck(healthCheck(check)));
    return command;
  }

  private TreeMap<String, String> labels() {
    var labels = new TreeMap<>(ContainerLabels.of(task));
    labels.put(Labels.NODE_ID, task.nodeId().orElse(""));
    labels.put(Labels.SERVICE_ID, task.serviceId());
    labels.put(Labels.SERVICE_NAME, task.serviceName());
    labels.put(Labels.TASK, "");
    labels.put(Labels.TASK_ID, task.id());
    labels.put(Labels.TASK_NAME, name());
    labels.put(Labels.SWARM_ID, clusterId);
    labels.put(
        Labels.INGRESS_PORTS,
        task.endpoint().ports().stream()
            .filter(port -> !port.isHostMode())
            .map(PortConfig::target)
            .distinct()
            .collect(Collectors.joining(",")));
    var hostPorts =
        task.endpoint().ports().stream()
            .filter(PortConfig::isHostMode)
            .map(port -> port.publishedPort() + ":" + port.target())
            .toList();
    if (!hostPorts.isEmpty()) {
      labels.put(Labels.HOST_PORTS, String.join(",", hostPorts));
    }
    return labels;
  }

  private HostConfig hostConfig(ContainerSpec spec, TaskTemplate templates) {
    var limits = task.spec().resources().limits();
    var mounts = TypedMount.of(spec);
    var host =
        new OpenHostConfig(options(spec, templates))
            .withMounts(
                mounts.stream()
                    .filter(mount -> !needsBindSyntax(mount) && !needsTmpfsSyntax(mount))
                    .map(mount -> mount(mount, templates))
                    .toList())
            .withBinds(
                mounts.stream()
                    .filter(this::needsBindSyntax)
                    .map(typed -> bind(typed.mount(), templates))
                    .toArray(Bind[]::new))
            .withTmpFs(tmpfs(mounts, templates))
            .withReadonlyRootfs(spec.readOnly())
            .withGroupAdd(spec.groups())
            .withSysctls(spec.sysctls())
            .withExtraHosts(
                spec.hosts().stream().map(ContainerRequest::host).toArray(String[]::new))
            .withCapAdd(capabilities(spec.capabilityAdd()))
            .withCapDrop(capabilities(spec.capabilityDrop()))
            .withUlimits(
                spec.ulimits().stream()
                    .map(limit -> new Ulimit(limit.name(), limit.soft(), limit.hard()))
                    .toList())
            .withPortBindings(bindings());
    spec.init().ifPresent(host::withInit);
    spec.dnsConfig().ifPresent(dns -> resolver(host, dns));
    if (limits.nanoCpus() > 0) {
      host.withNanoCPUs(limits.nanoCpus());
    }
    if (limits.memoryBytes() > 0) {
      host.withMemory(limits.memoryBytes());
    }
    long soft = SoftMemoryLimit.of(task.serviceLabels());
    if (soft >= SOFT_LIMIT_MIN_BYTES
        && (limits.memoryBytes() == 0 || soft <= limits.memoryBytes())) {
      host.withMemoryReservation(soft);
    }
    var resources = task.spec().resources();
    resources
        .swapBytes()
        .ifPresent(swap -> host.withMemorySwap(swap < 0 ? -1 : limits.memoryBytes() + swap));
    resources.memorySwappiness().ifPresent(host::withMemorySwappiness);
    if (limits.pids() > 0) {
      host.withPidsLimit(limits.pids());
    }
    if (spec.oomScoreAdj() != 0) {
      host.withOomScoreAdj(Math.toIntExact(spec.oomScoreAdj()));
    }
    return host;
  }

  /// Fields of `HostConfig` that are sent as they are in the spec.
  private Map<String, Object> options(ContainerSpec spec, TaskTemplate templates) {
    var options = new TreeMap<String, Object>();
    spec.options().fields().forEach((name, value) -> options.put(name, json(value, templates)));
    options.keySet().removeAll(ContainerOption.OUTSIDE);
    var security = new ArrayList<>(securityOptions(spec.privileges()));
    for (var option : spec.options().get(SECURITY).texts()) {
      // `label:disable`, as in many compose files, was Docker's first syntax.
      security.add(option.replaceFirst("^([a-z-]+):", "$1="));
    }
    if (!security.isEmpty()) {
      options.put(SECURITY, security);
    }
    devices(spec, options);
    task.spec()
        .logDriver()
        .ifPresent(driver ->
            options.put("LogConfig", Map.of("Type", driver.name(), "Config", driver.options())));
    return options;
  }

  /// Devices without a path are names of the Container Device Interface, `nvidia.com/gpu=all`.
  private static void devices(ContainerSpec spec, Map<String, Object> options) {
    var names = new ArrayList<String>();
    var paths = new ArrayList<Value>();
    for (var device : spec.options().get("Devices").items()) {
      var path = device.get("PathOnHost").text();
      if (path.startsWith("/")) {
        paths.add(device);
      } else {
        names.add(path);
      }
    }
    if (!names.isEmpty()) {
      var requests = new ArrayList<>(spec.options().get("DeviceRequests").items());
      requests.add(Value.noFields().with("Driver", "cdi").with("DeviceIDs", Value.ofTexts(names)));
      options.put("DeviceRequests", json(new Value.Items(requests), text -> text));
      options.put("Devices", json(new Value.Items(paths), text -> text));
    }
  }

  /// The `Privileges` of Docker's services as options of a container.
  private static List<String> securityOptions(Value privileges) {
    var options = new ArrayList<String>();
    var selinux = privileges.get("SELinuxContext");
    if (selinux.get("Disable").isTrue()) {
      options.add("label=disable");
    }
    for (var field : List.of("User", "Role", "Type", "Level")) {
      if (selinux.get(field).isTrue()) {
        options.add(
            "label=%s:%s".formatted(field.toLowerCase(Locale.ROOT), selinux.get(field).text()));
      }
    }
    switch (privileges.at("Seccomp.Mode").text()) {
      case "unconfined" -> options.add("seccomp=unconfined");
      case "custom" ->
          options.add(
              "seccomp="
                  + new String(
                      Base64.getDecoder().decode(privileges.at("Seccomp.Profile").text()), UTF_8));
      default -> {}
    }
    if (privileges.at("AppArmor.Mode").text().equals("disabled")) {
      options.add("apparmor=unconfined");
    }
    if (privileges.get("NoNewPrivileges").isTrue()) {
      options.add("no-new-privileges=true");
    }
    return options;
  }

  /// The value as docker-java writes it, with its texts changed.
  private static Object json(Value value, UnaryOperator<String> texts) {
    return switch (value) {
      case Value.Nothing() -> Map.of();
      case Value.Bool(var flag) -> flag;
      case Value.Num number -> number.toLong();
      case Value.Text(var text) -> texts.apply(text);
      case Value.Items(var values) -> values.stream().map(each -> json(each, texts)).toList();
      case Value.Fields(var values) -> {
        var fields = new LinkedHashMap<String, Object>();
        values.forEach((name, each) -> fields.put(name, json(each, texts)));
        yield fields;
      }
    };
  }

  /// Docker's `HostConfig` with more fields than docker-java has.
  @SuppressWarnings("serial") // never serialized by Java
  private static final class OpenHostConfig extends HostConfig {
    private final transient Map<String, Object> more;

    OpenHostConfig(Map<String, Object> more) {
      this.more = more;
    }

    @Override
    public Map<String, Object> getRawValues() {
      return more;
    }
  }

  /// A mount with options as they are in the spec.
  @SuppressWarnings("serial") // never serialized by Java
  private static final class OpenMount extends Mount {
    private final transient Map<String, Object> options = new TreeMap<>();

    void add(String name, Value given, TaskTemplate templates) {
      if (given.isPresent()) {
        options.put(name, json(given, templates));
      }
    }

    @Override
    public Map<String, Object> getRawValues() {
      return options;
    }
  }

  private static void resolver(HostConfig host, DnsConfig dns) {
    host.withDns(dns.nameservers()).withDnsSearch(dns.search()).withDnsOptions(dns.options());
  }

  /// Swarm writes hosts as in `/etc/hosts` (`ip name`), the container API as `name:ip`.
  private static String host(String line) {
    var words = line.strip().split("\\s+", 2);
    if (words.length < 2) {
      throw new IllegalArgumentException("host entry is not `ip name`: " + line);
    }
    return words[1] + ":" + words[0];
  }

  private static Capability[] capabilities(List<String> names) {
    return names.stream()
        .map(name -> name.toUpperCase(Locale.ROOT).replaceFirst("^CAP_", ""))
        .map(Capability::valueOf)
        .toArray(Capability[]::new);
  }

  private Mount mount(TypedMount typed, TaskTemplate templates) {
    var asked = typed.mount();
    var type =
        switch (typed) {
          case HostBind _, TreeBind _ -> MountType.BIND;
          case VolumeMount _, ProjectVolumeMount _ -> MountType.VOLUME;
          case TmpfsMount _ -> MountType.TMPFS;
          case ImageMount _ -> MountType.IMAGE;
          case UnknownMount _ ->
              throw new IllegalArgumentException("unknown mount type " + asked.type());
        };
    var mount = new OpenMount();
    mount.withType(type).withTarget(templates.apply(asked.target())).withReadOnly(asked.readOnly());
    mount.add("VolumeOptions", volumeOptions(asked), templates);
    mount.add("BindOptions", asked.bindOptions(), templates);
    mount.add("TmpfsOptions", asked.tmpfsOptions(), templates);
    mount.add("ImageOptions", asked.imageOptions(), templates);
    return asked.source().isEmpty() ? mount : mount.withSource(templates.apply(asked.source()));
  }

  /// Docker applies the labels only if it creates the volume.
  private Value volumeOptions(ContainerSpec.Mount mount) {
    var given = mount.volumeOptions();
    if (!mount.type().equals("volume") || mount.source().isEmpty()) {
      return given;
    }
    var labels = new TreeMap<>(given.get("Labels").fields());
    labels.put(Labels.CREATED_BY, Value.of(task.id()));
    return given.with("Labels", new Value.Fields(labels));
  }

  /// Whether the Engine is to make the directory that is mounted. Only a mount in Docker's first
  /// syntax does so on every Engine.
  private static boolean makesSource(skep.model.ContainerSpec.Mount mount) {
    return mount.bindOptions().get("CreateMountpoint").isTrue();
  }

  /// `Mounts` has no `uid` or `gid`, and Engines before 27 ignore its `exec`.
  private static boolean needsTmpfsSyntax(TypedMount typed) {
    return typed instanceof TmpfsMount(var mount)
        && !TmpfsOptions.listed(mount.tmpfsOptions()).isEmpty();
  }

  private static Map<String, String> tmpfs(List<TypedMount> mounts, TaskTemplate templates) {
    var options = new TreeMap<String, String>();
    for (var typed : mounts) {
      if (needsTmpfsSyntax(typed)) {
        var mount = typed.mount();
        options.put(
            templates.apply(mount.target()),
            TmpfsOptions.text(mount.tmpfsOptions(), mount.readOnly()));
      }
    }
    return options;
  }

  /// Only `Binds` can relabel; `Mounts` cannot.
  private boolean needsBindSyntax(TypedMount typed) {
    return (typed instanceof HostBind || typed instanceof TreeBind)
        && (makesSource(typed.mount()) || relabel(typed.mount()) != SELContext.none);
  }

  private SELContext relabel(ContainerSpec.Mount mount) {
    var spec = task.spec().containerSpec();
    if (!hasSelinux) {
      return SELContext.none;
    }
    if (spec.files().stream().anyMatch(file -> file.path().equals(mount.target()))) {
      return SELContext.single;
    }
    var label = SelinuxRelabel.label(mount.target());
    return switch (spec.labels().getOrDefault(label, "")) {
      case "" -> SELContext.none;
      case "z" -> SELContext.shared;
      case "Z" -> SELContext.single;
      default -> throw new IllegalArgumentException("container label " + label + " must be z or Z");
    };
  }

  /// `Binds` would create a missing source, and the task would start on an empty directory.
  private static void requireSource(Path source) {
    if (HIDDEN_BY_UNIT.stream().noneMatch(source::startsWith) && Files.notExists(source)) {
      throw new IllegalArgumentException("bind source path does not exist: " + source);
    }
  }

  private Bind bind(skep.model.ContainerSpec.Mount mount, TaskTemplate templates) {
    if (!makesSource(mount)) {
      requireSource(Path.of(templates.apply(mount.source())));
    }
    var propagation = mount.bindOptions().get("Propagation").text();
    return new Bind(
        templates.apply(mount.source()),
        new Volume(templates.apply(mount.target())),
        mount.readOnly() ? AccessMode.ro : AccessMode.rw,
        relabel(mount),
        null, // only for volumes
        propagation.isEmpty()
            ? PropagationMode.DEFAULT_MODE
            : PropagationMode.fromString(propagation));
  }

  private static ExposedPort exposed(PortConfig port) {
    return new ExposedPort(port.targetPort(), InternetProtocol.parse(port.protocol()));
  }

  /// One binding for each host-mode port, and one for each target port of the ingress, even if it
  /// is published several times.
  private List<PortBinding> bindings() {
    var bindings = new ArrayList<PortBinding>();
    var bound = new TreeSet<String>();
    for (var port : task.endpoint().ports()) {
      if (port.isHostMode()) {
        bindings.addAll(bindings(port));
      } else if (bound.add(port.target())) {
        var chosen = hostPorts.stream().filter(it -> it.target().equals(port.target())).findFirst();
        bindings.addAll(bindings(chosen.orElse(port.withPublishedPort(0))));
      }
    }
    return bindings;
  }

  private static List<PortBinding> bindings(PortConfig port) {
    var number = port.publishedPort() > 0 ? String.valueOf(port.publishedPort()) : null;
    var addresses =
        port.isHostMode() && !port.hostIps().isEmpty()
            ? port.hostIps().stream().map(ip -> new Ports.Binding(ip, number))
            : Stream.of(new Ports.Binding(null, number));
    return addresses.map(address -> new PortBinding(address, exposed(port))).toList();
  }

  private static HealthCheck healthCheck(HealthConfig asked) {
    var check = new HealthCheck().withTest(asked.test());
    asked.interval().map(Duration::toNanos).ifPresent(check::withInterval);
    asked.timeout().map(Duration::toNanos).ifPresent(check::withTimeout);
    asked.startPeriod().map(Duration::toNanos).ifPresent(check::withStartPeriod);
    asked.startInterval().map(Duration::toNanos).ifPresent(check::withStartInterval);
    return asked.retries() > 0 ? check.withRetries(asked.retries()) : check;
  }
}
