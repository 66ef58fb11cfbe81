package skep.shell.service;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.model.ContainerSpec;
import skep.model.GenericResource;
import skep.model.ModelJson;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressOptions;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.StoredFile.FileReference;
import skep.model.TaskSpec.Placement;
import skep.model.TaskSpec.ResourceLimits;
import skep.shell.format.TextTable.Lines;
import skep.spec.Cpus;
import skep.text.ByteSize;
import skep.text.GoDuration;
import skep.text.JsonText;
import skep.text.Value;

/// A service for people, in the layout of Docker's `service inspect --pretty`.
final class PrettyService {
  private PrettyService() {}

  static String of(Value document) {
    var service = ModelJson.read(Service.class, JsonText.write(document));
    var spec = service.spec();
    var template = spec.taskTemplate();
    var lines = new Lines();
    lines.add("ID:\t\t" + service.id());
    lines.add("Name:\t\t" + spec.name());
    if (!spec.labels().isEmpty()) {
      lines.add("Labels:");
      spec.labels().forEach((key, value) -> lines.add(" " + key + "=" + value));
    }
    var mode = spec.mode();
    if (!mode.isReplicated()) {
      lines.add("Service Mode:\t" + (mode.isJob() ? "GlobalJob" : "Global"));
    } else if (mode.replicatedJob().isPresent()) {
      lines.add("Service Mode:\tReplicatedJob");
      lines.add(" Max Concurrent:\t" + mode.replicatedJob().get().concurrent());
      lines.add(" Total Completions:\t" + mode.replicas());
    } else {
      lines.add("Service Mode:\tReplicated");
      lines.add(" Replicas:\t" + mode.replicas());
    }
    service.updateStatus().ifPresent(status -> updateStatus(lines, status));
    placement(lines, template.placement());
    spec.updateConfig().ifPresent(config -> updates(lines, "Update", config));
    spec.rollbackConfig().ifPresent(config -> updates(lines, "Rollback", config));
    container(lines, template.containerSpec());
    lines.add("Resources:");
    amounts(lines, " Reservations:", template.resources().reservations());
    amounts(lines, " Limits:", template.resources().limits());
    // The record would fill in a mode that the daemon has not sent.
    lines.given("Endpoint Mode:\t", document.at("Spec.EndpointSpec.Mode").text());
    ports(lines, service.ports().isEmpty() ? spec.endpointSpec().ports() : service.ports());
    return lines.toString();
  }

  private static void updateStatus(Lines lines, UpdateStatus status) {
    if (status.state().isEmpty()) {
      return;
    }
    lines.add("UpdateStatus:");
    lines.add(" State:\t\t" + status.state());
    status.startedAt().ifPresent(time -> lines.add(" Started:\t" + time));
    status.completedAt().ifPresent(time -> lines.add(" Completed:\t" + time));
    lines.add(" Message:\t" + status.message());
  }

  private static void placement(Lines lines, Placement placement) {
    lines.add("Placement:");
    if (!placement.constraints().isEmpty()) {
      lines.add(" Constraints:\t[" + String.join(" ", placement.constraints()) + "]");
    }
    var preferences =
        placement.preferences().stream().map(each -> "spread=" + each.spread().spreadDescriptor());
    lines.given(" Preferences:   ", String.join(", ", preferences.toList()));
    if (placement.maxReplicas() != 0) {
      lines.add(" Max Replicas Per Node:   " + placement.maxReplicas());
    }
  }

  private static void updates(Lines lines, String noun, UpdateConfig config) {
    lines.add(noun + "Config:");
    lines.add(" Parallelism:\t" + config.parallelism());
    lines.given(" Delay:\t\t", duration(config.delay()));
    lines.given(" On failure:\t", config.failureAction());
    lines.given(" Monitoring Period: ", duration(config.monitor()));
    double ratio = config.maxFailureRatio();
    var digits = BigDecimal.valueOf(ratio).stripTrailingZeros().toPlainString();
    lines.add(" Max failure ratio: " + (ratio == 1 ? "1.0" : digits));
    lines.given(" " + noun + " order:      ", config.order());
  }

  private static String duration(Optional<Duration> duration) {
    return duration.filter(given -> !given.isZero()).map(GoDuration::format).orElse("");
  }

  private static void container(Lines lines, ContainerSpec container) {
    lines.add("ContainerSpec:");
    lines.add(" Image:\t\t" + container.image());
    lines.given(" Args:\t\t", spaced(container.args()));
    lines.given(" Env:\t\t", spaced(container.env()));
    lines.given(" Dir:\t\t", container.dir());
    lines.given(" User: ", container.user());
    container.init().ifPresent(init -> lines.add(" Init:\t\t" + init));
    if (!container.mounts().isEmpty()) {
      lines.add("Mounts:");
    }
    for (var mount : container.mounts()) {
      lines.add(" Target:\t" + mount.target());
      lines.add("  Source:\t" + mount.source());
      lines.add("  ReadOnly:\t" + mount.readOnly());
      lines.add("  Type:\t\t" + mount.type());
    }
    files(lines, "Configs:", container.configs());
    files(lines, "Secrets:", container.secrets());
  }

  private static void files(Lines lines, String title, List<? extends FileReference> files) {
    if (!files.isEmpty()) {
      lines.add(title);
    }
    for (var file : files) {
      lines.add(" Target:\t" + file.file().name());
      lines.add("  Source:\t" + file.name());
    }
  }

  private static String spaced(List<String> words) {
    return words.isEmpty() ? "" : String.join(" ", words) + " ";
  }

  private static void amounts(Lines lines, String title, ResourceLimits amounts) {
    if (amounts.equals(ResourceLimits.NONE)) {
      return;
    }
    long memory = amounts.memoryBytes();
    var generic = amounts.generic().stream().map(GenericResource::toString).toList();
    lines.add(title);
    lines.given("  CPU:\t\t", amounts.nanoCpus() > 0 ? Cpus.format(amounts.nanoCpus()) : "");
    lines.given("  Memory:\t", memory > 0 ? ByteSize.format(memory) : "");
    lines.given("  Pids:\t\t", amounts.pids() > 0 ? Long.toString(amounts.pids()) : "");
    lines.given("  Generic:\t", String.join(", ", generic));
  }

  private static void ports(Lines lines, List<PortConfig> ports) {
    if (!ports.isEmpty()) {
      lines.add("Ports:");
    }
    for (var port : ports) {
      lines.add(" PublishedPort = " + port.publishedPort());
      lines.add("  Protocol = " + port.protocol());
      lines.add("  TargetPort = " + port.targetPort());
      lines.add("  PublishMode = " + port.publishMode());
      lines.given("  HostIP = ", String.join(", ", port.hostIps()));
      var options = port.ingress().orElse(IngressOptions.NONE);
      lines.given("  ProxyProtocol = ", options.proxyProtocol().orElse(""));
      lines.given("  ClientAddress = ", options.clientAddress().orElse(""));
      lines.given("  Accelerate = ", options.accelerate().orElse(""));
    }
  }
}
