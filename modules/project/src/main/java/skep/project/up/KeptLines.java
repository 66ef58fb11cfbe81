package skep.project.up;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import skep.project.stack.SpecJson;
import skep.spec.CommandChanges;
import skep.spec.Cpus;
import skep.spec.PortSpec;
import skep.spec.ServiceSetting;
import skep.text.Value;

/// The lines of a Compose file that set what commands have set. Pure.
final class KeptLines {
  private final ComposePatch patch = new ComposePatch();
  private final String stack;

  private KeptLines(String stack) {
    this.stack = stack;
  }

  /// @return YAML that has no variable's value; empty if nothing is kept
  static String of(String stack, Collection<CommandChanges> merges) {
    var lines = new KeptLines(stack);
    merges.forEach(merge -> merge.kept().forEach(setting -> lines.add(merge.spec(), setting)));
    return lines.patch.text();
  }

  private void add(Value spec, ServiceSetting setting) {
    var at = List.of("services", ComposePatch.serviceKey(stack, SpecJson.read(spec)));
    var key = setting.key();
    var value = setting.value();
    switch (setting.kind()) {
      case ROUTE, LABEL -> patch.put(path(at, "deploy", "labels", setting.label()), value);
      case CONTAINER_LABEL -> patch.put(path(at, "labels", key), value);
      case VARIABLE -> patch.putVariable(path(at, "environment", key), key.replaceAll("\\W", "_"));
      case PORT -> ports(value).forEach(port -> patch.add(path(at, "ports"), port));
      case SECRET -> file(at, "secrets", value.get("SecretName").text(), value.get("File"));
      case CONFIG -> file(at, "configs", value.get("ConfigName").text(), value.get("File"));
      case MOUNT -> mount(at, value);
      case NETWORK -> {
        // Naming any network takes a service out of the default one.
        if (spec.at("TaskTemplate.Networks").items().stream()
            .anyMatch(network -> network.get("Target").text().equals(stack + "_default"))) {
          patch.put(path(at, "networks", "default"), Value.noFields());
        }
        patch.put(
            path(at, "networks", key),
            Value.noFields().withFilled("aliases", value.get("Aliases")));
        external("networks", key);
      }
      case CONSTRAINT -> patch.add(path(at, "deploy", "placement", "constraints"), value);
      case ULIMIT ->
          patch.put(
              path(at, "ulimits", key),
              Value.noFields()
                  .with("soft", value.get("Soft").number())
                  .with("hard", value.get("Hard").number()));
      case REPLICAS, COMPLETIONS -> patch.put(path(at, "deploy", "replicas"), value);
      case MAX_REPLICAS ->
          patch.put(path(at, "deploy", "placement", "max_replicas_per_node"), value);
      case CPU_LIMIT -> resource(at, "limits", "cpus", Value.of(shown(setting)));
      case MEMORY_LIMIT -> resource(at, "limits", "memory", Value.of(shown(setting)));
      case PIDS_LIMIT -> resource(at, "limits", "pids", value);
      case CPU_RESERVATION -> resource(at, "reservations", "cpus", Value.of(shown(setting)));
      case MEMORY_RESERVATION -> resource(at, "reservations", "memory", Value.of(shown(setting)));
      case IMAGE, FIELD -> throw new IllegalArgumentException(setting.name() + " is never kept");
    }
  }

  /// The value of a number, as a file has it; empty for other settings, which may be secret.
  static String shown(ServiceSetting setting) {
    long number = setting.value().number();
    return switch (setting.kind()) {
      case CPU_LIMIT, CPU_RESERVATION -> Cpus.format(number);
      case MEMORY_LIMIT, MEMORY_RESERVATION ->
          number % (1 << 20) == 0 ? (number >> 20) + "M" : Long.toString(number);
      case REPLICAS, COMPLETIONS, MAX_REPLICAS, PIDS_LIMIT -> Long.toString(number);
      default -> "";
    };
  }

  /// The items under `ports:` for a port of Docker's API: one for each of its addresses.
  static List<Value> ports(Value port) {
    var item =
        Value.noFields()
            .with("target", port.get("TargetPort"))
            .withFilled("published", port.get("PublishedPort"))
            .with("protocol", unless("tcp", port.get("Protocol")))
            .with("mode", unless("ingress", port.get("PublishMode")));
    var addresses = port.get(PortSpec.HOST_IPS).texts();
    return addresses.isEmpty()
        ? List.of(item)
        : addresses.stream().map(address -> item.with("host_ip", address)).toList();
  }

  private static Value unless(String usual, Value value) {
    return value.isTrue() && !value.text().equals(usual) ? value : Value.nothing();
  }

  private void resource(List<String> service, String group, String name, Value value) {
    patch.put(path(service, "deploy", "resources", group, name), value);
  }

  private void file(List<String> service, String kind, String name, Value file) {
    patch.add(
        path(service, kind),
        Value.noFields()
            .with("source", name)
            .with("target", unless(name, file.get("Name")))
            .with("uid", unless("0", file.get("UID")))
            .with("gid", unless("0", file.get("GID")))
            .with("mode", unless(Integer.toString(0444), file.get("Mode"))));
    external(kind, name);
  }

  private void mount(List<String> service, Value mount) {
    patch.add(
        path(service, "volumes"),
        Value.noFields()
            .with("type", mount.get("Type"))
            .withFilled("source", mount.get("Source"))
            .with("target", mount.get("Target"))
            .withFilled("read_only", mount.get("ReadOnly"))
            .withFilled(
                "tmpfs", Value.noFields().withFilled("size", mount.at("TmpfsOptions.SizeBytes"))));
    var source = mount.get("Source").text();
    if (mount.get("Type").text().equals("volume") && !source.isEmpty()) {
      external("volumes", source);
    }
  }

  private void external(String kind, String name) {
    patch.put(List.of(kind, name, "external"), Value.of(true));
  }

  static List<String> path(List<String> start, String... rest) {
    var path = new ArrayList<>(start);
    path.addAll(List.of(rest));
    return path;
  }
}
