package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeFaults.Fault;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.Network;
import skep.model.ServiceRules;
import skep.spec.ProjectBackup;
import skep.text.Value;

/// The documents of Docker's API that a stack is made of, as `docker stack deploy` sends them. A
/// service names its secrets and configs by name only: their ids are the server's.
///
/// @param networks those to make where they are missing, by name; likewise the next three
/// @param warnings of what the files say and the stack does not have
public record StackSpecs(
    String stack,
    SortedMap<String, Value> networks,
    SortedMap<String, Value> secrets,
    SortedMap<String, Value> configs,
    SortedMap<String, Value> services,
    List<Fault> warnings) {

  static final int SECRET_BYTES_MAX = 511_999;
  static final int CONFIG_BYTES_MAX = 1_023_999;

  /// Reads the files as `stack deploy` does.
  ///
  /// @throws ComposeException with everything that is wrong
  public static StackSpecs read(String stack, ProjectOptions options) throws ComposeException {
    var project = ComposeProject.open(options, Dialect.STACK, _ -> false);
    UpDifferences.check(project.tree(), project.faults());
    project.rewrite(new PageFiles(project, stack)::complete);
    var addresses = FixedAddresses.of(stack, project, List.of());
    Stream.concat(addresses.faults().stream(), addresses.warnings().stream())
        .forEach(each -> project.faults().warn(each.place(), each.path(), each.message()));
    return of(stack, project);
  }

  static StackSpecs of(String stack, ComposeProject project) throws ComposeException {
    var specs = new Converter(stack, project).convert();
    project.faults().check();
    return specs;
  }

  /// The same stack with other specs of its services.
  public StackSpecs withServices(SortedMap<String, Value> changed) {
    return new StackSpecs(stack, networks, secrets, configs, changed, warnings);
  }

  /// The name of a service in the swarm, where a dot would start the number of a task.
  public static String serviceName(String stack, String key) {
    return stack + "_" + key.replace('.', '-');
  }

  /// All of it as one document.
  public Value toValue() {
    return new Document()
        .always("configs", new Value.Fields(configs))
        .always("networks", new Value.Fields(networks))
        .always("secrets", new Value.Fields(secrets))
        .always("services", new Value.Fields(services))
        .value();
  }

  /// Makes the documents that are not services.
  private static final class Converter {
    private final String stack;
    private final ComposeProject project;
    private final ComposeNode file;
    private final ComposeFaults faults;

    /// The key paths, such as `secrets.db`, of the secrets and configs whose files are missing, and
    /// for which the swarm's objects are used.
    private final Set<String> lost = new TreeSet<>();

    Converter(String stack, ComposeProject project) {
      this.stack = stack;
      this.project = project;
      this.file = project.tree();
      this.faults = project.faults();
    }

    StackSpecs convert() {
      var services = new TreeMap<String, Value>();
      var used = new TreeSet<String>();
      var aliases = linked();
      file.fields("services")
          .forEach((name, service) -> {
            if (!name.matches("[a-zA-Z0-9._-]+")) {
              faults.fault(
                  service.place(),
                  "services",
                  "'%s' is not a name; it may have letters, digits, . _ -".formatted(name));
            }
            var converter = new ServiceConverter(stack, name, service, project);
            if (services.containsKey(serviceName(stack, name))) {
              faults.fault(
                  service.place(),
                  "services." + name,
                  "another service is named %s in the swarm too; rename one"
                      .formatted(serviceName(stack, name)));
            }
            services.put(
                serviceName(stack, name),
                converter.convert(aliases.getOrDefault(name, new TreeSet<>())));
            used.addAll(converter.networks());
          });
      if (services.isEmpty() && faults.isEmpty()) {
        faults.fault(file.place(), "services", "there is no service");
      }
      var networks = new TreeMap<String, Value>();
      boolean isProject =
          services.values().stream()
              .anyMatch(spec -> ServiceRules.areStated(spec.get("Labels").fields()));
      for (var name : used) {
        var network =
            file.fields("networks")
                .getOrDefault(name, ComposeNode.text("", ComposeNode.Place.NOWHERE));
        boolean isOfNodes =
            ServiceNetworks.ENGINES.contains(name) && !file.fields("networks").containsKey(name);
        if (!isExternal(network) && !isOfNodes) {
          var scoped = scoped(stack, file, "networks", name);
          networks.put(scoped, network(scoped, name, network, isProject));
        }
      }
      return new StackSpecs(
          stack,
          networks,
          stored("secrets", SECRET_BYTES_MAX),
          stored("configs", CONFIG_BYTES_MAX),
          services,
          faults.warnings());
    }

    /// Names under which services want to find others besides their own: `links: [db:database]`.
    private SortedMap<String, SortedSet<String>> linked() {
      var aliases = new TreeMap<String, SortedSet<String>>();
      for (var service : project.neighbours().fields("services").values()) {
        for (var link : Link.of(service)) {
          if (!link.isAmbiguous(project.neighbours())) {
            aliases.computeIfAbsent(link.service(), _ -> new TreeSet<>()).add(link.alias());
          }
        }
      }
      return aliases;
    }

    private Value network(String name, String key, ComposeNode network, boolean isProject) {
      var ipam = network.get("ipam");
      var labels = new TreeMap<>(labels(stack, network, "labels").fields());
      if (isProject) {
        labels.put(ComposeLabels.NETWORK_KEY, Value.of(key));
      }
      // Tasks would lose half of a subnet that the file gives.
      if (isProject
          && !network.has("attachable")
          && ipam.stream().allMatch(given -> given.items("config").isEmpty())) {
        labels.put(ComposeLabels.ATTACHABLE, Value.of("true"));
      }
      boolean isBridge = network.text("driver").equals("bridge");
      if (isBridge) {
        // Files for a single host name its only driver.
        faults.warn(
            network.place(),
            "networks." + key + ".driver",
            "has no effect: tasks are on several nodes, so the network is an overlay");
        network
            .fields("driver_opts")
            .forEach((option, value) ->
                faults.warn(
                    value.place(),
                    "networks." + key + ".driver_opts." + option,
                    option.endsWith(".host_binding_ipv4")
                        ? "has no effect, so ports are open on all addresses; write the address in each entry of ports"
                        : "has no effect: it is an option of the driver bridge"));
      }
      return new Document()
          .with("Name", name)
          .always(
              "Driver",
              Value.of(network.isSet("driver") && !isBridge ? network.text("driver") : "overlay"))
          .always("Scope", Value.of(""))
          .always("IPAM", ipam.map(Converter::ipam).orElse(Value.nothing()))
          .always("Internal", Value.of(network.text("internal").equals("true")))
          .always("Attachable", Value.of(network.text("attachable").equals("true")))
          .always("Ingress", Value.of(false))
          .always("ConfigOnly", Value.of(false))
          .always("ConfigFrom", Value.nothing())
          .always("Options", isBridge ? Value.nothing() : driverOptions(key, network))
          .with("EnableIPv4", network.get("enable_ipv4"))
          .with(
              "EnableIPv6",
              lacksIpv6Subnet(network) ? Optional.empty() : network.get("enable_ipv6"))
          .always("Labels", new Value.Fields(labels))
          .value();
    }

    /// The leader takes a switch among these options for on if it is present.
    private Value driverOptions(String key, ComposeNode network) {
      var given = network.mapping("driver_opts");
      if (given.isEmpty()) {
        return Value.nothing();
      }
      var options = given.get();
      if (isOff(options.text(Network.ENCRYPTED))) {
        faults.warn(
            options.place(),
            "networks." + key + ".driver_opts.encrypted",
            "as in Docker, the network is encrypted whatever the value; for no encryption, leave the key out");
      }
      return isOff(options.text(Network.ALLOW_ROUTE_OVERLAP))
          ? options.without(Network.ALLOW_ROUTE_OVERLAP).toValue()
          : options.toValue();
    }

    private static Value ipam(ComposeNode ipam) {
      var config = new ArrayList<Value>();
      for (var each : ipam.items("config")) {
        config.add(
            new Document()
                .with("Subnet", each.text("subnet"))
                .with("IPRange", each.text("ip_range"))
                .with("Gateway", each.text("gateway"))
                .with("AuxiliaryAddresses", texts(each, "aux_addresses"))
                .value());
      }
      return new Document()
          .always("Driver", Value.of(ipam.text("driver")))
          .always("Options", texts(ipam, "options"))
          .always("Config", config.isEmpty() ? Value.nothing() : new Value.Items(config))
          .value();
    }

    private SortedMap<String, Value> stored(String kind, int max) {
      var all = new TreeMap<String, Value>();
      file.fields(kind)
          .forEach((name, object) -> {
            if (!isExternal(object)) {
              var scoped = scoped(stack, file, kind, name);
              var spec = stored(scoped, kind + "." + name, object, max);
              if (!lost.contains(kind + "." + name)) {
                all.put(scoped, spec);
              }
            }
          });
      return all;
    }

    private Value stored(String name, String path, ComposeNode object, int max) {
      var spec =
          new Document().with("Name", name).always("Labels", labels(stack, object, "labels"));
      if (object.isSet("driver")) {
        spec.with(
            "Driver",
            new Document()
                .with("Name", object.text("driver"))
                .with("Options", texts(object, "driver_opts"))
                .value());
      } else {
        var data = data(name, path, object);
        if (data.length > max) {
          faults.fault(
              object.place(), path, "%d bytes; at most %d fit".formatted(data.length, max));
        }
        spec.with("Data", Base64.getEncoder().encodeToString(data));
      }
      if (object.has("template_driver")) {
        spec.with(
            "Templating", new Document().with("Name", object.text("template_driver")).value());
      }
      return spec.value();
    }

    /// The data of a secret or config. A fault names only its place, never any data.
    private byte[] data(String name, String path, ComposeNode object) {
      if (object.has("content")) {
        return object.text("content").getBytes(UTF_8);
      }
      if (object.has("environment")) {
        var variable = project.variable(object.text("environment"));
        if (variable.isEmpty()) {
          faults.missing(
              object.place(),
              path,
              object.text("environment"),
              "the variable %s is not set".formatted(object.text("environment")));
        }
        return variable.orElse("").getBytes(UTF_8);
      }
      if (!object.has("file")) {
        if (!faults.isWrong(path)) {
          faults.fault(object.place(), path, "needs file:, environment: or external: true");
        }
        return new byte[0];
      }
      try {
        var read = project.files().data(object.text("file"));
        if (read.isEmpty()) {
          missingFile(name, path, object);
        } else if (read.get().length == 0) {
          faults.fault(object.place(), path, "the file %s is empty".formatted(object.text("file")));
        }
        return read.orElse(new byte[0]);
      } catch (IllegalArgumentException e) {
        faults.fault(object.place(), path, "%s: %s".formatted(object.text("file"), e.getMessage()));
        return new byte[0];
      }
    }

    private void missingFile(String name, String path, ComposeNode object) {
      var text = "there is no file " + object.text("file");
      boolean isUp = project.location().variables().dialect() == Dialect.COMPOSE;
      if (isUp && project.options().stored().hasFile(stack, path.split("\\.", 2)[0], name)) {
        lost.add(path);
        faults.warn(object.place(), path, text + ", so the swarm's " + name + " is used");
      } else {
        var hint = "; if a backup has it, `skep up --restore` takes that";
        faults.fault(
            object.place(), path, isUp && file.has(ProjectBackup.KEY) ? text + hint : text);
      }
    }
  }

  static boolean lacksIpv6Subnet(ComposeNode network) {
    return network.text("enable_ipv6").equals("true")
        && !isExternal(network)
        && network.get("ipam").stream()
            .flatMap(given -> given.items("config").stream())
            .noneMatch(each -> each.text("subnet").contains(":"));
  }

  static boolean isExternal(ComposeNode object) {
    return object.text("external").equals("true");
  }

  /// Whether the text of a label or a driver option says no.
  static boolean isOff(String text) {
    return text.matches("(?i)false|f|no|off|0");
  }

  /// The name of a top-level object in the swarm.
  static String scoped(String stack, ComposeNode file, String kind, String key) {
    var object = file.fields(kind).get(key);
    if (object == null) {
      return stack + "_" + key;
    }
    return object.isSet("name")
        ? object.text("name")
        : isExternal(object) ? key : stack + "_" + key;
  }

  /// Labels of a key, and the one that says to which stack an object belongs.
  static Value labels(String stack, ComposeNode node, String key) {
    var labels = new TreeMap<>(texts(node, key).fields());
    labels.put(ClusterObject.STACK_LABEL, Value.of(stack));
    return new Value.Fields(labels);
  }

  /// A mapping of texts; nothing without the key.
  static Value texts(ComposeNode node, String key) {
    return node.get(key).map(ComposeNode::toValue).orElse(Value.nothing());
  }

  /// A JSON object that is being written as Go does: empty fields are left out. Not thread-safe.
  static final class Document {
    private final Map<String, Value> fields = new LinkedHashMap<>();

    Document with(String name, Value value) {
      if (value.isTrue()) {
        fields.put(name, value);
      }
      return this;
    }

    Document with(String name, String text) {
      return with(name, Value.of(text));
    }

    /// The field whenever the file has it, though it be false.
    Document with(String name, Optional<ComposeNode> node) {
      node.ifPresent(given -> fields.put(name, given.toValue()));
      return this;
    }

    /// The field unless it is nothing, though it be empty.
    Document present(String name, Value value) {
      return value.isPresent() ? always(name, value) : this;
    }

    Document always(String name, Value value) {
      fields.put(name, value);
      return this;
    }

    Value value() {
      return new Value.Fields(fields);
    }
  }
}
