package skep.project.stack;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.StackSpecs;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.Mount;
import skep.model.ModelJson;
import skep.model.NodeDescription.Platform;
import skep.model.ServiceSpec;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileTarget;
import skep.model.TaskSpec.NetworkTarget;
import skep.model.TaskSpec.RestartCondition;
import skep.protocol.tree.Utf8Paths;
import skep.spec.CommandChanges;
import skep.spec.ProjectMount;
import skep.text.JsonText;
import skep.text.Value;

/// Parses and edits the JSON document of a service; the one place that knows its paths. Pure.
///
/// Decisions read the parsed {@link ServiceSpec}, but what is sent is the document with these
/// edits, and is never written from the records. They cannot tell an absent setting from its
/// default, which the merge of {@link CommandChanges} needs, and they have fields that earlier
/// managers refuse.
public final class SpecJson {
  private static final String LABELS = "Labels";
  private static final String TEMPLATE = "TaskTemplate";
  private static final String NETWORKS = TEMPLATE + ".Networks";
  private static final String FORCE_UPDATE = TEMPLATE + ".ForceUpdate";
  private static final String CONTAINER = TEMPLATE + ".ContainerSpec.";
  private static final String IMAGE = CONTAINER + "Image";
  private static final String LOGIN = CONTAINER + "PullOptions.RegistryAuth";
  private static final String MOUNTS = CONTAINER + "Mounts";
  private static final String VOLUME_LABELS = "VolumeOptions.Labels";

  private SpecJson() {}

  /// The document of a mount, together with its parsed form.
  public record MountJson(Value json, Mount parsed) {
    public static MountJson of(Value json) {
      return new MountJson(json, ModelJson.read(Mount.class, JsonText.write(json)));
    }

    public static MountJson of(String type, String source, Path target, boolean isWritable) {
      return of(
          Value.noFields()
              .with("Type", type)
              .with("Source", source)
              .with("Target", Utf8Paths.text(target))
              .withFilled("ReadOnly", Value.of(!isWritable)));
    }

    public String source() {
      return parsed.source();
    }

    public Path target() {
      return Utf8Paths.of(parsed.target()).normalize();
    }

    public MountJson withSource(String source) {
      return of(json.with("Source", source));
    }

    public MountJson readOnly() {
      return of(json.with("ReadOnly", true));
    }

    public MountJson creatingSource() {
      return of(json.with("BindOptions.CreateMountpoint", true));
    }

    public MountJson withoutCreation() {
      return createsSource() ? of(json.with("BindOptions.CreateMountpoint", false)) : this;
    }

    public boolean createsSource() {
      return parsed.bindOptions().get("CreateMountpoint").isTrue();
    }

    /// For the volume of a host directory; see [ProjectMount#REQUIRED_LABEL].
    public MountJson requiring(Path path) {
      var labels = new TreeMap<>(json.at(VOLUME_LABELS).fields());
      labels.put(ProjectMount.REQUIRED_LABEL, Value.of(Utf8Paths.text(path)));
      return withLabels(labels);
    }

    public MountJson withoutCopy() {
      return of(json.with("VolumeOptions.NoCopy", true));
    }

    public MountJson withLabels(Map<String, Value> labels) {
      return of(json.with(VOLUME_LABELS, new Value.Fields(labels)));
    }

    public MountJson withLocalDriver(SortedMap<String, String> options) {
      var values = new TreeMap<String, Value>();
      options.forEach((key, value) -> values.put(key, Value.of(value)));
      return of(
          json.with("VolumeOptions.DriverConfig.Name", "local")
              .with("VolumeOptions.DriverConfig.Options", new Value.Fields(values)));
    }
  }

  /// @throws UserError if a value does not fit its field, which the leader would refuse too
  public static ServiceSpec read(Value spec) {
    try {
      return CommandChanges.read(spec);
    } catch (IllegalArgumentException e) {
      throw new UserError(
          Exit.FAILED,
          "service %s has an invalid setting: %s"
              .formatted(spec.get("Name").text(), e.getMessage()),
          "correct it in the Compose file");
    }
  }

  /// The services by name.
  public static SortedMap<String, ServiceSpec> read(StackSpecs specs) {
    var parsed = new TreeMap<String, ServiceSpec>();
    specs.services().forEach((name, spec) -> parsed.put(name, read(spec)));
    return parsed;
  }

  public static ContainerSpec container(Value spec) {
    return read(spec).taskTemplate().containerSpec();
  }

  /// Like {@link #login}, it does not parse the spec: `service create` and `service update` resolve
  /// the image of a spec with unchecked flags, whose faults the leader names.
  public static String image(Value spec) {
    return spec.at(IMAGE).text();
  }

  public static String login(Value spec) {
    return spec.at(LOGIN).text();
  }

  public static Value withImage(Value spec, String image) {
    return spec.with(IMAGE, image);
  }

  public static Value withLogin(Value spec, String login) {
    return spec.with(LOGIN, login);
  }

  public static Value withPlatforms(Value spec, List<Platform> platforms) {
    return spec.with(
        TEMPLATE + ".Placement.Platforms",
        Value.list(
            platforms,
            it -> Value.noFields().with("Architecture", it.architecture()).with("OS", it.os())));
  }

  public static Value withLabel(Value spec, String label, String value) {
    var labels = new TreeMap<>(spec.get(LABELS).fields());
    labels.put(label, Value.of(value));
    return spec.with(LABELS, new Value.Fields(labels));
  }

  /// Returns `spec` with the service labels and volume labels of `other`, which must have the same
  /// mounts.
  public static Value withLabelsOf(Value spec, ServiceSpec other) {
    var labels = JsonText.read(ModelJson.write(other)).get(LABELS);
    return withItems(
        spec.with(LABELS, labels),
        MOUNTS,
        other.taskTemplate().containerSpec().mounts(),
        (mount, json) -> json.withFilled(VOLUME_LABELS, mount.volumeOptions().get(LABELS)));
  }

  public static Value withoutLabels(Value spec, Predicate<String> which) {
    return withoutKeys(spec, LABELS, which);
  }

  public static Value withoutVolumeLabels(Value spec, Predicate<String> which) {
    var mounts = spec.at(MOUNTS).items();
    return withItems(spec, MOUNTS, mounts, (_, json) -> withoutKeys(json, VOLUME_LABELS, which));
  }

  public static Value withConstraint(Value spec, String constraint) {
    var path = TEMPLATE + ".Placement.Constraints";
    var constraints = new LinkedHashSet<>(spec.at(path).texts());
    constraints.add(constraint);
    return spec.with(path, Value.ofTexts(constraints));
  }

  public static Value withReplicas(Value spec, long replicas) {
    return spec.with("Mode.Replicated.Replicas", replicas);
  }

  public static Value withRestartCondition(Value spec, RestartCondition condition) {
    return spec.with(TEMPLATE + ".RestartPolicy.Condition", condition.wire());
  }

  public static Value withReservedMemory(Value spec, long bytes) {
    return spec.with(TEMPLATE + ".Resources.Reservations.MemoryBytes", bytes);
  }

  /// The spec with a higher count of restarts, which replaces the tasks.
  public static Value restarted(Value spec) {
    return spec.with(FORCE_UPDATE, spec.at(FORCE_UPDATE).number() + 1);
  }

  /// The spec with a higher count of restarts than the deployed one.
  public static Value restarted(Value spec, ServiceSpec deployed) {
    return spec.with(FORCE_UPDATE, deployed.taskTemplate().forceUpdate() + 1);
  }

  public static Value template(Value spec) {
    return spec.get(TEMPLATE);
  }

  public static Value withTemplateOf(Value spec, Value other) {
    return spec.with(TEMPLATE, template(other));
  }

  public static List<MountJson> mounts(Value spec) {
    return spec.at(MOUNTS).items().stream().map(MountJson::of).toList();
  }

  public static Value withMounts(Value spec, List<MountJson> mounts) {
    return spec.with(MOUNTS, Value.list(mounts, MountJson::json));
  }

  /// The document of a port, with another published number if one is given.
  public static Value port(Value spec, int index, Optional<Integer> published) {
    var port = spec.at("EndpointSpec.Ports").items().get(index);
    return published.map(number -> port.with("PublishedPort", number)).orElse(port);
  }

  public static Value withNetworkTargets(Value spec, UnaryOperator<String> target) {
    return withNetworks(spec, (use, json) -> json.with("Target", target.apply(use.target())));
  }

  public static Value withAliases(Value spec, Function<NetworkTarget, List<String>> aliases) {
    return withNetworks(
        spec,
        (use, json) -> {
          var names = aliases.apply(use);
          return names.equals(use.aliases()) ? json : json.with("Aliases", Value.ofTexts(names));
        });
  }

  /// Asks for the newest version of these secrets and configs.
  public static Value withNewest(Value spec, Predicate<FileReference> which) {
    return withFiles(spec, which, json -> json.with("SkepVersionID", FileReference.NEWEST));
  }

  /// Sets the owner and mode of these secrets and configs.
  public static Value withAccess(Value spec, Predicate<FileReference> which, FileTarget access) {
    return withFiles(
        spec,
        which,
        json ->
            json.with("File.UID", access.uid())
                .with("File.GID", access.gid())
                .with("File.Mode", access.mode()));
  }

  public static Value withoutFiles(Value spec, Predicate<FileReference> which) {
    return withFiles(spec, which, _ -> Value.nothing());
  }

  /// With a fixed address in the network of that name.
  public static Value withAddress(Value spec, String network, String address, boolean isIpv6) {
    var field = isIpv6 ? "SkepIPv6Address" : "SkepIPv4Address";
    return withNetworks(
        spec, (use, json) -> use.target().equals(network) ? json.with(field, address) : json);
  }

  /// For a job that runs beside the service.
  public static Value withoutAddresses(Value spec) {
    return spec.withFilled(
        NETWORKS,
        Value.list(
            spec.at(NETWORKS).items(),
            use ->
                use.with("SkepIPv4Address", Value.nothing())
                    .with("SkepIPv6Address", Value.nothing())));
  }

  /// @param names of the networks that the node's Engine has
  public static Value withLocalNetworks(Value spec, Set<String> names) {
    return withNetworks(
        spec, (use, json) -> names.contains(use.target()) ? json.with("SkepLocal", true) : json);
  }

  private static Value withNetworks(Value spec, BiFunction<NetworkTarget, Value, Value> edit) {
    return withItems(spec, NETWORKS, read(spec).taskTemplate().networks(), edit);
  }

  private static Value withFiles(
      Value spec, Predicate<FileReference> which, UnaryOperator<Value> edit) {
    var container = container(spec);
    BiFunction<FileReference, Value, Value> each =
        (file, json) -> which.test(file) ? edit.apply(json) : json;
    var edited = withItems(spec, CONTAINER + "Secrets", container.secrets(), each);
    return withItems(edited, CONTAINER + "Configs", container.configs(), each);
  }

  /// @param edit gets each item parsed and as a document; returning nothing removes the item
  private static <T> Value withItems(
      Value spec, String path, List<? extends T> parsed, BiFunction<T, Value, Value> edit) {
    var given = spec.at(path).items();
    var edited = new ArrayList<Value>();
    for (int i = 0; i < given.size(); i++) {
      edited.add(edit.apply(parsed.get(i), given.get(i)));
    }
    edited.removeIf(item -> !item.isPresent());
    return edited.equals(given) ? spec : spec.with(path, new Value.Items(edited));
  }

  private static Value withoutKeys(Value owner, String path, Predicate<String> which) {
    var fields = new LinkedHashMap<>(owner.at(path).fields());
    return fields.keySet().removeIf(which) ? owner.with(path, new Value.Fields(fields)) : owner;
  }
}
