package skep.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.PortConfig;
import skep.model.RolloutLabels;
import skep.model.RouteLabels;
import skep.model.RunState;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.text.JsonText;
import skep.text.Value;

/// The smallest part of a service's spec that a command or a line of a file sets.
///
/// @param key tells apart the settings of one kind: a variable's name, a mount's target
/// @param value as in Docker's JSON, with names in place of ids
public record ServiceSetting(SettingKind kind, String key, Value value) {
  private static final String CONTAINER = "TaskTemplate.ContainerSpec.";

  /// The fields of {@link SettingKind#FIELD}.
  private static final List<String> FIELDS =
      List.of(
          CONTAINER + "CapabilityAdd",
          CONTAINER + "CapabilityDrop",
          CONTAINER + "Command",
          CONTAINER + "Args",
          CONTAINER + "Dir",
          CONTAINER + "DNSConfig",
          CONTAINER + "Groups",
          CONTAINER + "Healthcheck",
          CONTAINER + "Hostname",
          CONTAINER + "Hosts",
          CONTAINER + "Init",
          CONTAINER + "ReadOnly",
          CONTAINER + "SkepOptions",
          CONTAINER + "StopGracePeriod",
          CONTAINER + "StopSignal",
          CONTAINER + "Sysctls",
          CONTAINER + "TTY",
          CONTAINER + "User",
          "TaskTemplate.LogDriver",
          "TaskTemplate.Placement.Preferences",
          "TaskTemplate.RestartPolicy",
          "EndpointSpec.Mode",
          "RollbackConfig",
          "UpdateConfig");

  /// The words begin the names in {@link ServiceSpec#setByCommand}, so they are a stored format.
  public enum SettingKind {
    ROUTE("route", "Labels"),
    LABEL("label", "Labels"),
    CONTAINER_LABEL("container label", CONTAINER + "Labels"),
    PORT("port", "EndpointSpec.Ports"),
    VARIABLE("variable", CONTAINER + "Env"),
    SECRET("secret", CONTAINER + "Secrets"),
    CONFIG("config", CONTAINER + "Configs"),
    MOUNT("mount", CONTAINER + "Mounts"),
    NETWORK("network", "TaskTemplate.Networks"),
    CONSTRAINT("constraint", "TaskTemplate.Placement.Constraints"),
    ULIMIT("ulimit", CONTAINER + "Ulimits"),
    REPLICAS("replicas", "Mode.Replicated.Replicas"),
    COMPLETIONS("completions", "Mode.ReplicatedJob.TotalCompletions"),
    MAX_REPLICAS("replicas per node", "TaskTemplate.Placement.MaxReplicas"),
    CPU_LIMIT("CPU limit", "TaskTemplate.Resources.Limits.NanoCPUs"),
    MEMORY_LIMIT("memory limit", "TaskTemplate.Resources.Limits.MemoryBytes"),
    PIDS_LIMIT("process limit", "TaskTemplate.Resources.Limits.Pids"),
    CPU_RESERVATION("CPU reservation", "TaskTemplate.Resources.Reservations.NanoCPUs"),
    MEMORY_RESERVATION("memory reservation", "TaskTemplate.Resources.Reservations.MemoryBytes"),
    IMAGE("image", CONTAINER + "Image"),
    /// Says how the container runs. The file decides it, also by leaving it to the image.
    FIELD("field", "");

    private final String word;
    private final String path;

    SettingKind(String word, String path) {
      this.word = word;
      this.path = path;
    }

    String path() {
      return path;
    }

    public boolean isScale() {
      return this == REPLICAS || this == COMPLETIONS;
    }
  }

  /// Unique in a spec, and without the value: `variable TOKEN`, `route example.com`, `replicas`.
  public String name() {
    return key.isEmpty() ? kind.word : kind.word + " " + key;
  }

  /// The settings of a spec by name. Specs that ask for the same have the same, and a service that
  /// `skep stop` has stopped has its earlier number of replicas.
  ///
  /// @param networkNames the name of a network by its id or name
  public static SortedMap<String, ServiceSetting> of(
      ServiceSpec spec, UnaryOperator<String> networkNames) {
    var document =
        JsonText.read(ModelJson.write(spec.withTaskTemplate(spec.taskTemplate().canonical())));
    var all = new ArrayList<ServiceSetting>();
    for (var kind : SettingKind.values()) {
      var part = document.at(kind.path);
      switch (kind) {
        case ROUTE, LABEL, CONTAINER_LABEL ->
            part.fields()
                .forEach((label, value) -> ofLabel(kind, label, value).ifPresent(all::add));
        case PORT, SECRET, CONFIG, MOUNT, CONSTRAINT, ULIMIT ->
            part.items().forEach(item -> all.add(ofItem(kind, item)));
        // A name alone takes its value from the caller's environment, which had none.
        case VARIABLE ->
            part.items().stream()
                .filter(item -> item.text().contains("="))
                .forEach(item -> all.add(ofItem(kind, item)));
        case NETWORK ->
            part.items().stream()
                .map(item -> item.with("Target", networkNames.apply(item.get("Target").text())))
                .forEach(item -> all.add(ofItem(kind, item)));
        case REPLICAS, COMPLETIONS -> {
          if (part.isPresent()) {
            all.add(new ServiceSetting(kind, "", part.isTrue() ? part : beforeStop(spec)));
          }
        }
        case FIELD ->
            FIELDS.stream()
                .filter(path -> document.at(path).isTrue())
                .forEach(path -> all.add(new ServiceSetting(kind, field(path), document.at(path))));
        default -> {
          if (part.isTrue()) {
            all.add(new ServiceSetting(kind, "", part));
          }
        }
      }
    }
    var byName = new TreeMap<String, ServiceSetting>();
    all.forEach(setting -> byName.put(setting.name(), setting));
    return byName;
  }

  private static String field(String path) {
    return path.replaceFirst("^TaskTemplate\\.(?:ContainerSpec\\.)?", "");
  }

  private static Value beforeStop(ServiceSpec spec) {
    return Value.of(RunState.of(spec) instanceof RunState.ScaledToZero zero ? zero.replicas() : 0);
  }

  private static Optional<ServiceSetting> ofLabel(SettingKind kind, String label, Value value) {
    boolean isRoute = kind != SettingKind.CONTAINER_LABEL && label.startsWith(RouteLabels.PREFIX);
    if (isRoute != (kind == SettingKind.ROUTE) || isGenerated(label)) {
      return Optional.empty();
    }
    return Optional.of(new ServiceSetting(kind, isRoute ? place(label) : label, value));
  }

  private static boolean isGenerated(String label) {
    return label.startsWith("com.docker.stack.")
        || label.equals(ServiceMode.STOPPED_LABEL)
        || (label.startsWith(ComposeLabels.MARK)
            && !List.of(StartTimeout.LABEL, RolloutLabels.READY, ComposeLabels.UNHEALTHY)
                .contains(label));
  }

  /// In one spelling. The leader refuses a place that is not valid.
  private static String place(String label) {
    var given = label.substring(RouteLabels.PREFIX.length());
    try {
      return RouteLabels.match(given).toString();
    } catch (IllegalArgumentException _) {
      return given;
    }
  }

  private static ServiceSetting ofItem(SettingKind kind, Value item) {
    var key =
        switch (kind) {
          case PORT ->
              (item.get("PublishedPort").isTrue()
                      ? item.get("PublishedPort").text()
                      : "to " + item.get("TargetPort").text())
                  + "/"
                  + (item.get("Protocol").isTrue() ? item.get("Protocol").text() : "tcp");
          case VARIABLE -> item.text().split("=", 2)[0];
          case SECRET -> item.at("File.Name").text().replaceFirst("^/run/secrets/", "");
          case CONFIG -> item.at("File.Name").text().replaceFirst("^/?", "/");
          case MOUNT, NETWORK -> item.get("Target").text();
          case ULIMIT -> item.get("Name").text();
          default -> item.text().replaceFirst(" *([=!]=) *", "$1");
        };
    var value =
        switch (kind) {
          case SECRET, CONFIG ->
              item.with("SecretID", Value.nothing())
                  .with("ConfigID", Value.nothing())
                  .with("SkepVersionID", Value.nothing());
          case CONSTRAINT -> Value.of(key);
          default -> item;
        };
    return new ServiceSetting(kind, key, value);
  }

  /// Whether the setting with this name is the route or the label that a service has as `label`.
  public static boolean isOfLabel(String name, String label) {
    var kind = label.startsWith(RouteLabels.PREFIX) ? SettingKind.ROUTE : SettingKind.LABEL;
    return ofLabel(kind, label, Value.nothing()).filter(it -> it.name().equals(name)).isPresent();
  }

  /// Whether the setting with this name is that port.
  public static boolean isOfPort(String name, PortConfig port) {
    return ofItem(SettingKind.PORT, JsonText.read(ModelJson.write(port))).name().equals(name);
  }

  /// The label that a route or a label is.
  public String label() {
    return kind == SettingKind.ROUTE ? RouteLabels.PREFIX + key : key;
  }

  /// The document of a spec with this setting.
  Value putInto(Value spec) {
    return switch (kind) {
      case ROUTE, LABEL, CONTAINER_LABEL -> {
        var labels = new TreeMap<>(spec.at(kind.path).fields());
        labels.put(label(), value);
        yield spec.with(kind.path, new Value.Fields(labels));
      }
      case PORT, VARIABLE, SECRET, CONFIG, MOUNT, NETWORK, CONSTRAINT, ULIMIT -> {
        var items = new ArrayList<>(spec.at(kind.path).items());
        items.removeIf(item -> ofItem(kind, item).key.equals(key));
        items.add(value);
        yield spec.with(kind.path, new Value.Items(items));
      }
      case FIELD -> throw new IllegalStateException("only the file sets " + key);
      default -> spec.with(kind.path, value);
    };
  }
}
