package skep.shell.service;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.model.PortConfig;
import skep.model.StoredFile.FileReference;
import skep.shell.command.Arguments;
import skep.shell.flags.Environment;
import skep.spec.ContainerOption;
import skep.spec.PortSpec;
import skep.spec.RouteFlag;
import skep.spec.ServiceParts;
import skep.text.Value;

/// A flag that fills a list or map of a spec: `--env` when creating, `--env-add` and `--env-rm`
/// when updating.
///
/// @param stem of the flags' names
/// @param path of the list in a service spec
record ListFlag(String stem, String path, Form form, String help) {
  static final String NETWORKS = "TaskTemplate.Networks";
  private static final String CONTAINER = "TaskTemplate.ContainerSpec.";

  static final String OPTIONS = CONTAINER + "SkepOptions.";

  private static final List<ListFlag> DOCKERS =
      List.of(
          new ListFlag("config", CONTAINER + "Configs", Form.CONFIG, "config of the containers"),
          new ListFlag(
              "constraint",
              "TaskTemplate.Placement.Constraints",
              Form.TEXT,
              "placement constraint"),
          new ListFlag("container-label", CONTAINER + "Labels", Form.MAP, "container label"),
          new ListFlag("dns", CONTAINER + "DNSConfig.Nameservers", Form.TEXT, "DNS server"),
          new ListFlag("dns-option", CONTAINER + "DNSConfig.Options", Form.TEXT, "DNS option"),
          new ListFlag(
              "dns-search", CONTAINER + "DNSConfig.Search", Form.TEXT, "DNS search domain"),
          new ListFlag("env", CONTAINER + "Env", Form.ENV, "environment variable"),
          new ListFlag(
              "generic-resource",
              "TaskTemplate.Resources.Reservations.GenericResources",
              Form.AMOUNT,
              "resource of the node to reserve (gpu=1)"),
          new ListFlag("group", CONTAINER + "Groups", Form.TEXT, "supplementary user group"),
          new ListFlag("host", CONTAINER + "Hosts", Form.HOST, "host-to-IP mapping (host:ip)"),
          new ListFlag("label", "Labels", Form.MAP, "service label"),
          new ListFlag("mount", CONTAINER + "Mounts", Form.MOUNT, "mount"),
          new ListFlag("network", NETWORKS, Form.NETWORK, "network"),
          new ListFlag(
              "placement-pref",
              "TaskTemplate.Placement.Preferences",
              Form.SPREAD,
              "placement preference"),
          new ListFlag(
              "publish",
              "EndpointSpec.Ports",
              Form.PORT,
              "published port, or HTTP route (HOST:PORT/https)"),
          new ListFlag("secret", CONTAINER + "Secrets", Form.SECRET, "secret of the containers"),
          new ListFlag("sysctl", CONTAINER + "Sysctls", Form.MAP, "sysctl option"),
          new ListFlag("ulimit", CONTAINER + "Ulimits", Form.ULIMIT, "ulimit option"));

  static final List<ListFlag> ALL =
      Stream.concat(
              DOCKERS.stream(),
              ContainerOption.ALL.stream()
                  .filter(option -> option.form().isList())
                  .map(ListFlag::of))
          .toList();

  private static ListFlag of(ContainerOption option) {
    var form =
        switch (option.form()) {
          case MAP -> Form.MAP;
          case DEVICES -> Form.DEVICE;
          case WEIGHTS -> Form.WEIGHT;
          case RATES -> Form.RATE;
          default -> Form.TEXT;
        };
    return new ListFlag(option.flag().substring(2), OPTIONS + option.field(), form, option.help());
  }

  /// Form of an element, which also decides when two are the same.
  enum Form {
    AMOUNT,
    CONFIG,
    DEVICE,
    TEXT,
    ENV,
    MAP,
    HOST,
    MOUNT,
    NETWORK,
    PORT,
    RATE,
    SECRET,
    SPREAD,
    ULIMIT,
    WEIGHT
  }

  /// The spec with elements removed, then added.
  Value edit(Value before, Arguments arguments, String addFlag, List<String> given) {
    var removeFlag = "--" + stem + "-rm";
    if (given.isEmpty() && !arguments.has(removeFlag)) {
      return before;
    }
    var removed = arguments.texts(removeFlag);
    var added = given;
    var spec = before;
    if (form == Form.PORT) {
      spec = routes(spec, arguments, addFlag, added);
      removed = removed.stream().filter(text -> !RouteFlag.isPlace(text)).toList();
      added = added.stream().filter(text -> !RouteFlag.isRoute(text)).toList();
      if (removed.isEmpty() && added.isEmpty()) {
        return spec;
      }
    }
    var elements = elements(spec.at(path));
    for (var text : removed) {
      if (form == Form.PORT) {
        var targets = arguments.parsed(removeFlag, text, ListFlag::targets);
        elements.values().removeIf(port -> targets.contains(portTarget(port)));
      } else if (form == Form.CONFIG || form == Form.SECRET) {
        elements.values().removeIf(file -> fileName(file).equals(text));
      } else {
        elements.remove(arguments.parsed(removeFlag, text, this::removalKey));
      }
    }
    var staying = new LinkedHashMap<>(elements);
    var seen = new LinkedHashMap<String, String>();
    var ports = new ArrayList<PortSpec>();
    for (var text : added) {
      if (form == Form.PORT) {
        ports.addAll(arguments.parsed(addFlag, text, PortSpec::parse));
      }
      for (var element : arguments.parsed(addFlag, text, this::parse)) {
        boolean isRepeated = seen.put(key(element), text) != null;
        if (isRepeated && form == Form.MOUNT) {
          arguments.parsed(addFlag, text, ListFlag::refuseDuplicateMount);
        }
        if (isRepeated && (form == Form.CONFIG || form == Form.SECRET)) {
          throw UserError.usage(
              "duplicate %s target for %s not allowed".formatted(stem, fileName(element)), "");
        }
        elements.put(key(element), element);
      }
    }
    PortSpec.merged(ports).stream()
        .map(ListFlag::port)
        .map(port -> withOtherFamily(port, staying.getOrDefault(key(port), Value.nothing())))
        .forEach(port -> elements.put(key(port), port));
    return spec.with(path, form == Form.MAP ? map(elements) : new Value.Items(list(elements)));
  }

  /// The spec with HTTP routes removed, then added. They are labels.
  private static Value routes(Value spec, Arguments arguments, String addFlag, List<String> added) {
    var labels = new LinkedHashMap<>(spec.get("Labels").fields());
    for (var text : arguments.texts("--publish-rm")) {
      if (RouteFlag.isPlace(text)
          && labels.remove(arguments.parsed("--publish-rm", text, RouteFlag::label)) == null) {
        throw UserError.usage("the service has no route " + text, "see `skep route ls`");
      }
    }
    for (var text : added) {
      if (RouteFlag.isRoute(text)) {
        var route =
            arguments.parsed(
                addFlag, text, asked -> RouteFlag.parse(asked, ListFlag::passwordFile));
        labels.put(route.label(), Value.of(route.value()));
      }
    }
    return labels.equals(spec.get("Labels").fields())
        ? spec
        : spec.with("Labels", new Value.Fields(labels));
  }

  private static List<String> passwordFile(String file) {
    try {
      return Files.readAllLines(Path.of(file));
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "cannot read %s: %s".formatted(file, FileTrouble.reason(e)), e);
    }
  }

  private static String refuseDuplicateMount(String text) {
    throw new IllegalArgumentException("duplicate mount target in " + text);
  }

  private LinkedHashMap<String, Value> elements(Value before) {
    var elements = new LinkedHashMap<String, Value>();
    before.items().forEach(element -> elements.put(key(element), element));
    before.fields().forEach((key, value) -> elements.put(key, Value.of(key + "=" + value.text())));
    return elements;
  }

  private static List<Value> list(Map<String, Value> elements) {
    return List.copyOf(elements.values());
  }

  private static Value map(Map<String, Value> elements) {
    var texts = elements.values().stream().map(Value::text).toList();
    Map<String, Value> fields = new LinkedHashMap<>();
    Environment.toMap(texts).forEach((key, value) -> fields.put(key, Value.of(value)));
    return new Value.Fields(fields);
  }

  private String key(Value element) {
    return switch (form) {
      case TEXT, HOST -> element.text();
      case ENV, MAP -> Environment.key(element.text());
      case CONFIG, SECRET -> element.at("File.Name").text();
      case AMOUNT -> element.at("DiscreteResourceSpec.Kind").text();
      case DEVICE -> element.get("PathOnHost").text();
      case RATE, WEIGHT -> element.get("Path").text();
      case MOUNT -> element.get("Target").text();
      case NETWORK -> element.get("Target").text();
      case ULIMIT -> element.get("Name").text();
      case SPREAD -> "spread=" + element.at("Spread.SpreadDescriptor").text();
      case PORT -> element.get("PublishedPort").number() + ":" + portTarget(element);
    };
  }

  private String fileName(Value file) {
    return file.get(form == Form.SECRET ? "SecretName" : "ConfigName").text();
  }

  private static String portTarget(Value port) {
    return port.get("TargetPort").text()
        + "/"
        + port.get("Protocol").text()
        + "/"
        + port.get("PublishMode").text();
  }

  /// A port is named by what it leads to, however often that is published: `--publish-rm 80`.
  private static List<String> targets(String text) {
    return PortSpec.parse(text).stream().map(port -> portTarget(port.toValue())).toList();
  }

  private String removalKey(String text) {
    return switch (form) {
      case AMOUNT,
          CONFIG,
          DEVICE,
          TEXT,
          MOUNT,
          NETWORK,
          PORT,
          RATE,
          SECRET,
          ULIMIT,
          SPREAD,
          WEIGHT ->
          text;
      case ENV, MAP -> Environment.key(text);
      case HOST -> ServiceParts.host(text).text();
    };
  }

  private List<Value> parse(String text) {
    return switch (form) {
      case TEXT, ENV, MAP -> List.of(Value.of(text));
      case CONFIG -> List.of(newest(ServiceParts.file("Config", text)));
      case AMOUNT -> List.of(ServiceParts.genericResource(text));
      case DEVICE -> List.of(ContainerOption.Form.DEVICES.parse(text));
      case RATE -> List.of(ContainerOption.Form.RATES.parse(text));
      case WEIGHT -> List.of(ContainerOption.Form.WEIGHTS.parse(text));
      case SECRET -> List.of(newest(ServiceParts.file("Secret", text)));
      case HOST -> List.of(ServiceParts.host(text));
      case MOUNT -> List.of(ServiceParts.mount(text));
      case NETWORK -> List.of(ServiceParts.network(text));
      case ULIMIT -> List.of(ServiceParts.ulimit(text));
      case SPREAD -> List.of(ServiceParts.preference(text));
      case PORT -> PortSpec.parse(text).stream().map(ListFlag::port).toList();
    };
  }

  /// A port without skep's fields would keep the options and addresses that it had.
  private static Value port(PortSpec port) {
    return port.toValue()
        .with("SkepIngress", port.options())
        .with(PortSpec.HOST_IPS, Value.ofTexts(port.hostIps()));
  }

  /// An added port replaces the addresses of the old one, except that one address family is added
  /// to the other.
  private static Value withOtherFamily(Value port, Value old) {
    var addresses = new TreeSet<>(port.get(PortSpec.HOST_IPS).texts());
    addresses.addAll(old.get(PortSpec.HOST_IPS).texts());
    return addresses.equals(Set.of(PortConfig.ANY_IPV4, PortConfig.ANY_IPV6))
        ? port.with(PortSpec.HOST_IPS, Value.ofTexts(List.of()))
        : port;
  }

  /// A user who adds a file wants its current data, even when the service had an earlier version.
  private static Value newest(Value file) {
    return file.with("SkepVersionID", FileReference.NEWEST);
  }
}
