package skep.shell.compose;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.WorkingDirectory;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.StackSpecs;
import skep.core.orchestrator.ContainerNames;
import skep.model.ComposeLabels;
import skep.model.Constraint;
import skep.model.ServiceRules;
import skep.model.Task;
import skep.project.stack.FileFaults;
import skep.project.stack.SpecJson;
import skep.project.volume.VolumeClient;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.shell.command.Arguments;
import skep.shell.flags.Environment;
import skep.shell.project.OneOffs;
import skep.shell.service.ServiceExec;
import skep.shell.service.ServiceRun;
import skep.spec.DataMounts;
import skep.spec.PortSpec;
import skep.spec.ServiceParts;
import skep.text.Value;

/// Makes the job of `skep compose run` from a service's spec and the flags. Wrong flags are refused
/// when it is constructed, before anything is deployed.
final class OneOffSpec {
  private static final String CONTAINER = "TaskTemplate.ContainerSpec.";
  private static final String MOUNTS = CONTAINER + "Mounts";
  private static final String NETWORKS = "TaskTemplate.Networks";
  private static final String CONSTRAINTS = "TaskTemplate.Placement.Constraints";

  private final ComposeStack stack;
  private final Arguments arguments;
  private final String key;
  private final String name;
  private final List<String> environment;
  private final List<PortSpec> ports;
  private final List<Value> mounts;

  OneOffSpec(ComposeStack stack, String key) {
    this.stack = stack;
    this.arguments = stack.arguments();
    this.key = key;
    this.name = stack.serviceName(key);
    this.environment = environment(stack);
    this.ports = each(arguments, "--publish", PortSpec::parse).flatMap(List::stream).toList();
    this.mounts = each(arguments, "--volume", text -> mount(stack, text)).toList();
    if (!ports.isEmpty() && arguments.isOn("--service-ports")) {
      throw UserError.usage("--publish and --service-ports exclude each other", "use one of them");
    }
    var _ = ServiceRun.withFlags(Value.noFields(), arguments);
  }

  private static <T> Stream<T> each(Arguments arguments, String flag, Function<String, T> parser) {
    return arguments.texts(flag).stream().map(text -> arguments.parsed(flag, text, parser));
  }

  private static Path directory(ComposeStack stack) {
    return WorkingDirectory.of(stack.context().console().environment());
  }

  private static List<String> environment(ComposeStack stack) {
    var entries = new ArrayList<String>();
    for (var file : stack.arguments().texts("--env-from-file")) {
      try {
        stack
            .files()
            .envFile(file, Files.readAllBytes(directory(stack).resolve(file)))
            .forEach((variable, value) -> entries.add(variable + "=" + value));
      } catch (IOException e) {
        throw UserError.unreadable(file, e, "");
      } catch (ComposeException e) {
        throw FileFaults.refused(stack.context(), e);
      }
    }
    entries.addAll(ComposeExec.environment(stack));
    // A spec's variables are templates.
    return entries.stream().map(entry -> entry.replace("{{", "{{\"{{\"}}")).toList();
  }

  /// `[SOURCE:]TARGET[:ro|rw]`. A path means what it would in the files, but starts at the working
  /// directory.
  private static Value mount(ComposeStack stack, String text) {
    var parts = List.of(text.split(":", -1));
    var mode = parts.size() == 3 ? parts.getLast() : "rw";
    if (parts.size() > 3 || !List.of("ro", "rw").contains(mode)) {
      throw new IllegalArgumentException("write SOURCE:TARGET, or SOURCE:TARGET:ro");
    }
    var source = parts.size() == 1 ? "" : parts.getFirst();
    var target = parts.get(parts.size() == 1 ? 0 : 1);
    boolean isReadOnly = mode.equals("ro");
    if (!source.startsWith(".") && !source.startsWith("/")) {
      var declared = stack.files().complete().get("volumes").get(source);
      if (declared.get("driver").isPresent() || declared.get("driver_opts").isPresent()) {
        throw new IllegalArgumentException("mount a volume with driver options in the file");
      }
      return ServiceParts.mount("volume", source, target, isReadOnly);
    }
    var path =
        source.startsWith("/")
            ? source
            : "./"
                + Path.of(stack.files().directory())
                    .relativize(directory(stack).resolve(source).normalize());
    return ServiceParts.mount("bind", path, target, isReadOnly)
        .with("BindOptions.CreateMountpoint", true);
  }

  /// Those of `--volume`.
  List<Value> mounts() {
    return mounts;
  }

  Value job(StackSpecs specs) {
    var service = withData(specs.services().getOrDefault(name, Value.nothing()));
    var words = arguments.positionals();
    var command = words.size() > 1 ? ServiceExec.command(words) : List.<String>of();
    if (command.isEmpty() && !arguments.has(ServiceRun.ENTRYPOINT.name())) {
      command = service.at(CONTAINER + "Args").texts();
    }
    var job = ServiceRun.withFlags(ServiceRun.spec(service, command, List.of()), arguments);
    var labels = new TreeMap<>(job.get("Labels").fields());
    labels.put(OneOffs.STACK, Value.of(specs.stack()));
    labels.put(OneOffs.SERVICE, Value.of(name));
    if (arguments.has("--name") && ServiceRules.directory(labels).isPresent()) {
      labels.put(ComposeLabels.CONTAINER_NAME, Value.of(arguments.text("--name")));
      if (!ContainerNames.isAllowed(arguments.text("--name"))) {
        stack.context().warn("warning: Docker takes no such container name; it names only the job");
      }
    }
    var ofContainer = new TreeMap<>(job.at(CONTAINER + "Labels").fields());
    Environment.toMap(arguments.texts("--label"))
        .forEach((label, text) -> ofContainer.put(label, Value.of(text)));
    job =
        job.with("Labels", new Value.Fields(labels))
            .with(CONTAINER + "Labels", new Value.Fields(ofContainer))
            .with(
                CONTAINER + "Env",
                Value.ofTexts(Environment.merge(job.at(CONTAINER + "Env").texts(), environment)))
            .withFilled("Name", Value.of(arguments.text("--name")))
            .withFilled(
                "EndpointSpec.Ports", Value.list(PortSpec.merged(ports), PortSpec::toValue));
    PortSpec.widened(ports).forEach(warning -> stack.context().warn("warning: " + warning));
    if (arguments.isOn("--service-ports")) {
      job = job.with("EndpointSpec", service.get("EndpointSpec"));
    }
    if (arguments.isOn("--use-aliases")) {
      job = SpecJson.withoutAddresses(job.with(NETWORKS, service.at(NETWORKS)));
    }
    job = withCapabilities(job, "CapabilityAdd", "--cap-add", "--cap-drop");
    return withCapabilities(job, "CapabilityDrop", "--cap-drop", "--cap-add");
  }

  private Value withCapabilities(Value job, String field, String flag, String opposite) {
    var names = new TreeSet<>(job.at(CONTAINER + field).texts());
    each(arguments, opposite, ServiceParts::capability).forEach(names::remove);
    each(arguments, flag, ServiceParts::capability).forEach(names::add);
    return job.with(CONTAINER + field, Value.ofTexts(names));
  }

  /// The spec with the volumes of the service's first replica. As in Compose, its own anonymous
  /// volumes are new, and end with the container.
  private Value withData(Value given) {
    var spec =
        given.withFilled(
            MOUNTS,
            Value.list(
                given.at(MOUNTS).items(),
                mount ->
                    mount
                            .get("Source")
                            .text()
                            .equals(DataMounts.anonymousVolume(name, mount.get("Target").text()))
                        ? mount
                            .with("Source", Value.nothing())
                            .with("VolumeOptions", Value.nothing())
                        : mount));
    var deployed = stack.service(key);
    if (deployed.isPresent()) {
      var document = stack.context().get(ServicesApi.get(deployed.get().id()).json());
      spec = ServiceRun.withData(stack.context(), document.with("Spec", spec));
    }
    var ofFirst =
        Value.list(
            spec.at(MOUNTS).items(),
            mount ->
                mount.withFilled(
                    "Source",
                    Value.of(
                        mount
                            .get("Source")
                            .text()
                            .replace("{{.Task.Slot}}", "1")
                            .replace("{{.Service.Name}}", name))));
    return besideProject(spec.withFilled(MOUNTS, ofFirst));
  }

  /// New volumes get their home where the project is, because a later service may mount them
  /// together with others. The scheduler does that only for the services of a stack.
  private Value besideProject(Value spec) {
    var sources =
        spec.at(MOUNTS).items().stream()
            .filter(
                mount -> mount.get("Type").text().equals("volume") && mount.get("Source").isTrue())
            .map(mount -> mount.get("Source").text())
            .toList();
    var context = stack.context();
    var volumes = sources.isEmpty() ? List.<VolumeInfo>of() : new VolumeClient(context).all();
    if (sources.isEmpty()
        || volumes.stream()
            .anyMatch(volume -> sources.contains(volume.name()) && !volume.copies().isEmpty())) {
      return spec;
    }
    var homes =
        volumes.stream()
            .filter(volume -> volume.name().startsWith(stack.name() + "_"))
            .flatMap(volume -> volume.copies(CopyRole.HOME).stream())
            .map(CopyInfo::nodeId)
            .toList();
    var places =
        context.get(TasksApi.ofStack(stack.name())).stream()
            .filter(Task::isLive)
            .flatMap(task -> task.nodeId().stream())
            .toList();
    var constraints = new ArrayList<>(spec.at(CONSTRAINTS).texts());
    Optional<String> chosen =
        ServiceRun.activeNodes(context).stream()
            .filter(node -> Constraint.allMet(constraints, node))
            .map(node -> node.id())
            .filter(id -> homes.contains(id) || places.contains(id))
            .max(
                Comparator.comparingLong((String id) -> homes.stream().filter(id::equals).count())
                    .thenComparingLong(id -> places.stream().filter(id::equals).count()));
    chosen.ifPresent(id -> constraints.add("node.id==" + id));
    return spec.withFilled(CONSTRAINTS, Value.ofTexts(constraints));
  }
}
