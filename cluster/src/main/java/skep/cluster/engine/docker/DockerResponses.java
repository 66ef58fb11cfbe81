package skep.cluster.engine.docker;

import com.github.dockerjava.api.command.HealthState;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.AuthConfig;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Info;
import io.avaje.jsonb.Jsonb;
import java.io.IOException;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import skep.cluster.engine.LogOwner;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.docker.EngineConfig.InfoWithResources;
import skep.model.ClusterObject;
import skep.model.ContainerSpec;
import skep.model.GenericResource;
import skep.model.IpRange;
import skep.model.ModelJson;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineDescription;
import skep.model.NodeDescription.Platform;
import skep.model.NodeDescription.Plugin;
import skep.model.NodeDescription.Resources;
import skep.model.NodeDescriptionBuilder;
import skep.model.PortConfig;

/// Converts Docker's responses to the types of the port.
final class DockerResponses {
  private static final long NANO_CPUS = 1_000_000_000L;

  private static final int CHECK_OUTPUT_MAX = 300;

  private static final Pattern REMAPPED = Pattern.compile("/([0-9]+)\\.[0-9]+/?$");

  /// The host's name in this process's UTS namespace: the name that users know.
  private static final Path KERNEL_HOSTNAME = Path.of("/proc/sys/kernel/hostname");

  private DockerResponses() {}

  static TaskContainer container(InspectContainerResponse detail) {
    var state = detail.getState();
    var labels = Optional.ofNullable(detail.getConfig().getLabels()).orElse(Map.of());
    var phase = phase(text(state.getStatus()));
    var changedAt = phase == Phase.EXITED ? state.getFinishedAt() : state.getStartedAt();
    return new TaskContainer(
        detail.getId(),
        labels.getOrDefault(Labels.TASK_ID, ""),
        phase,
        state.getHealth() == null ? Health.NONE : health(text(state.getHealth().getStatus())),
        Math.toIntExact(number(state.getPidLong())),
        Math.toIntExact(number(state.getExitCodeLong())),
        text(state.getError()),
        instant(text(changedAt)),
        ports(detail, phase, labels),
        address(detail, labels.getOrDefault(Labels.FIRST_NETWORK, "")),
        written(detail),
        failedCheck(state.getHealth()),
        DockerImages.ofContainer(text(detail.getImageId()), labels),
        false,
        Boolean.TRUE.equals(state.getOOMKilled()),
        false,
        owner(labels),
        Optional.of(name(detail))
            .filter(name -> !name.isEmpty() && !name.equals(labels.get(Labels.TASK_NAME))),
        false,
        Boolean.TRUE.equals(state.getPaused()),
        ContainerSpec.isAttached(labels));
  }

  private static List<PortConfig> ports(
      InspectContainerResponse detail, Phase phase, Map<String, String> labels) {
    var host = detail.getHostConfig();
    var network = detail.getNetworkSettings();
    var ports = BoundPorts.of(host == null ? null : host.getPortBindings(), labels);
    return phase == Phase.RUNNING
        ? ports.bound(network == null ? null : network.getPorts())
        : ports.fixed();
  }

  static String name(InspectContainerResponse detail) {
    return text(detail.getName()).replaceFirst("^/", "");
  }

  private static LogOwner owner(Map<String, String> labels) {
    var id = labels.getOrDefault(Labels.TASK_ID, "");
    return new LogOwner(
        id,
        labels.getOrDefault(Labels.TASK_NAME, "").replace("." + id, ""),
        labels.getOrDefault(Labels.SERVICE_ID, ""),
        labels.getOrDefault(Labels.SERVICE_NAME, ""),
        labels.getOrDefault(ClusterObject.STACK_LABEL, ""),
        false);
  }

  /// Long output is cut to its end, where programs put the error.
  private static String failedCheck(@Nullable HealthState health) {
    if (health == null || health.getLog() == null || health.getLog().isEmpty()) {
      return "";
    }
    var last = health.getLog().getLast();
    long code = number(last.getExitCodeLong());
    var output = text(last.getOutput()).replaceAll("[\\s\\p{Cc}]+", " ").strip();
    if (output.codePointCount(0, output.length()) > CHECK_OUTPUT_MAX) {
      output =
          "..." + output.substring(output.offsetByCodePoints(output.length(), -CHECK_OUTPUT_MAX));
    }
    if (code < 0) {
      return "health check failed: " + output; // it timed out or could not be started
    }
    return code == 0
        ? ""
        : "health check exited with %d%s".formatted(code, output.isEmpty() ? "" : ": " + output);
  }

  /// Sorted, because Docker lists mounts in another order each time.
  private static List<String> written(InspectContainerResponse detail) {
    return Optional.ofNullable(detail.getMounts()).orElse(List.of()).stream()
        .filter(mount -> Boolean.TRUE.equals(mount.getRW()))
        .map(mount -> text(mount.getName() == null ? mount.getSource() : mount.getName()))
        .sorted()
        .toList();
  }

  /// The address in the network `first`, or else in the first by name; empty in the host's network.
  private static String address(InspectContainerResponse detail, String first) {
    var settings = detail.getNetworkSettings();
    if (settings == null || settings.getNetworks() == null) {
      return "";
    }
    return settings.getNetworks().entrySet().stream()
        .filter(network -> !text(network.getValue().getIpAddress()).isEmpty())
        .min(
            Comparator.comparing((Map.Entry<String, ContainerNetwork> network) ->
                    !network.getKey().equals(first))
                .thenComparing(Map.Entry::getKey))
        .map(network -> text(network.getValue().getIpAddress()))
        .orElse("");
  }

  private static Phase phase(String status) {
    return switch (status) {
      case "created" -> Phase.CREATED;
      case "running", "paused", "restarting" -> Phase.RUNNING;
      default -> Phase.EXITED; // exited, dead, removing
    };
  }

  private static Health health(String status) {
    return switch (status) {
      case "starting" -> Health.STARTING;
      case "healthy" -> Health.HEALTHY;
      case "unhealthy" -> Health.UNHEALTHY;
      default -> Health.NONE;
    };
  }

  /// Host id of a container's root: with `userns-remap` the engine's directory is named after it,
  /// `/var/lib/docker/200000.200000`.
  static int firstUserId(Info info) {
    var options = Optional.ofNullable(info.getSecurityOptions()).orElse(List.of());
    var remapped = REMAPPED.matcher(text(info.getDockerRootDir()));
    return options.contains("name=userns") && remapped.find()
        ? Integer.parseInt(remapped.group(1))
        : 0;
  }

  static NodeDescription description(Info info) {
    var plugins = new ArrayList<Plugin>();
    var available = Optional.ofNullable(info.getPlugins()).orElse(Map.of());
    for (var type : List.of("Log", "Network", "Volume")) {
      for (var name : Optional.ofNullable(available.get(type)).orElse(List.of())) {
        plugins.add(new Plugin(type, name));
      }
    }
    var labels = new TreeMap<String, String>();
    for (var label : Optional.ofNullable(info.getLabels()).orElse(new String[0])) {
      int equals = label.indexOf('=');
      labels.put(
          equals < 0 ? label : label.substring(0, equals),
          equals < 0 ? "" : label.substring(equals + 1));
    }
    return NodeDescriptionBuilder.builder()
        .hostname(hostname().orElse(text(info.getName())))
        .platform(new Platform(text(info.getArchitecture()), text(info.getOsType())))
        .resources(
            new Resources(
                number(info.getNCPU() == null ? null : info.getNCPU().longValue()) * NANO_CPUS,
                number(info.getMemTotal()),
                generic(info)))
        .engine(new EngineDescription(text(info.getServerVersion()), labels, plugins))
        .addresses(addresses())
        .build();
  }

  private static List<GenericResource> generic(Info info) {
    var given = ((InfoWithResources) info).genericResources;
    return given == null
        ? List.of()
        : ModelJson.read(Resources.class, ModelJson.write(Map.of("GenericResources", given)))
            .generic();
  }

  /// Addresses of this host with their subnets, without link-local ones and those of the swarm's
  /// own networks.
  private static List<String> addresses() {
    var addresses = new TreeSet<String>();
    try {
      for (var link : NetworkInterface.networkInterfaces().toList()) {
        var given =
            link.getName().startsWith("sk-")
                ? List.<InterfaceAddress>of()
                : link.getInterfaceAddresses();
        for (var each : given) {
          var address = each.getAddress();
          if (!address.isLoopbackAddress() && !address.isLinkLocalAddress()) {
            var host = address.getHostAddress().replaceFirst("%.*", "");
            addresses.add(reported(link.getName(), host + "/" + each.getNetworkPrefixLength()));
          }
        }
      }
    } catch (SocketException unknown) {
      return List.of();
    }
    return List.copyOf(addresses);
  }

  /// Other nodes cannot reach this host at a bridge of Docker, and other hosts have the same
  /// address. So only its subnet is reported, which the swarm's networks must avoid.
  static String reported(String link, String address) {
    return link.matches("docker\\d+|docker_gwbridge|br-[0-9a-f]{12}")
        ? IpRange.parse(address).map(IpRange::toString).orElse(address)
        : address;
  }

  private static Optional<String> hostname() {
    try {
      return Optional.of(Files.readString(KERNEL_HOSTNAME).strip()).filter(name -> !name.isEmpty());
    } catch (IOException notLinux) {
      return Optional.empty();
    }
  }

  /// @param encoded the base64 JSON document of an `X-Registry-Auth` header
  /// @throws IllegalArgumentException when it is not such a document
  static AuthConfig auth(String encoded) {
    var json =
        new String(
            Base64.getUrlDecoder().decode(encoded.replace('+', '-').replace('/', '_')),
            StandardCharsets.UTF_8);
    var auth = new AuthConfig();
    if (!(Jsonb.builder().build().type(Object.class).fromJson(json) instanceof Map<?, ?> fields)) {
      throw new IllegalArgumentException("registry auth is not a JSON object");
    }
    fields.forEach((field, value) -> {
      var text = String.valueOf(value);
      switch (String.valueOf(field)) {
        case "username" -> auth.withUsername(text);
        case "password" -> auth.withPassword(text);
        case "email" -> auth.withEmail(text);
        case "serveraddress" -> auth.withRegistryAddress(text);
        case "auth" -> auth.withAuth(text);
        case "identitytoken" -> auth.withIdentityToken(text);
        case "registrytoken" -> auth.withRegistrytoken(text);
        default -> {} // what later clients may add
      }
    });
    return auth;
  }

  static Instant instant(String text) {
    try {
      return text.isEmpty() ? Instant.EPOCH : Instant.parse(text);
    } catch (DateTimeParseException unknown) {
      return Instant.EPOCH;
    }
  }

  private static String text(@Nullable String given) {
    return given == null ? "" : given;
  }

  private static long number(@Nullable Long given) {
    return given == null ? 0 : given;
  }
}
