package skep.shell.system;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.DataWarning;
import skep.client.IngressPort;
import skep.client.NetworkProblem;
import skep.client.PushedImages.ImageUse;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.model.Certificate;
import skep.model.Node;
import skep.model.VolumeInfo;
import skep.project.volume.VolumeClient;
import skep.shell.kit.CommandContext;
import skep.view.Problem;
import skep.view.ServiceHealth;
import skep.watch.ProblemList;
import skep.watch.SwarmData;
import skep.watch.SwarmReports;

/// Reads the input of [ProblemList] once, for a command.
///
/// @param refused receives the check of each part that the daemon refuses, and why. A part that an
///   earlier version lacks is empty
public record ProblemReader(CommandContext context, BiConsumer<DoctorCheck, String> refused) {
  private static final int NOT_FOUND = 404;

  /// Requests what it reads in one round trip.
  public static void prefetch(CommandContext context) {
    context.api().prefetch(VolumeClient.pathWithFiles());
    Stream.of("ingress", "routes", "data-warnings", "images")
        .forEach(part -> context.api().prefetch(ApiPath.of("skep", part)));
    context.api().prefetch(ApiPath.of("skep", "networks", "problems"), ApiPath.of("certificates"));
  }

  public List<Problem> read(
      List<ServiceHealth> services, List<Node> nodes, Optional<SwarmStatus> status) {
    return read(services, nodes, status, volumes());
  }

  /// The problems of one service. They give no advice about the volumes of others.
  public List<Problem> of(ServiceHealth service, List<Node> nodes) {
    var volumes = volumes();
    var own = new TreeSet<String>();
    for (var volume : volumes) {
      if (volume.services().contains(service.name())) {
        own.add(volume.name());
        volume.standby().ifPresent(standby -> own.addAll(standby.volumes()));
      }
    }
    var used = volumes.stream().filter(volume -> own.contains(volume.name())).toList();
    return read(List.of(service), nodes, Optional.empty(), used).stream()
        .filter(problem -> problem.services().contains(service.name()))
        .toList();
  }

  private List<Problem> read(
      List<ServiceHealth> services,
      List<Node> nodes,
      Optional<SwarmStatus> status,
      List<VolumeInfo> volumes) {
    var reports =
        new SwarmReports(
            List.of(),
            list(DoctorCheck.INGRESS, IngressPort.class, "skep", "ingress"),
            list(DoctorCheck.ROUTES, RouteInfo.class, "skep", "routes"),
            list(DoctorCheck.NETWORKS, NetworkProblem.class, "skep", "networks", "problems"),
            new SwarmData(
                volumes,
                list(DoctorCheck.VOLUMES, DataWarning.class, "skep", "data-warnings"),
                list(DoctorCheck.IMAGES, ImageUse.class, "skep", "images")));
    var certificates = list(DoctorCheck.CERTIFICATES, Certificate.class, "certificates");
    return ProblemList.of(
        services,
        nodes,
        certificates,
        status.map(reports::with).orElse(reports),
        context.pacer().now());
  }

  private List<VolumeInfo> volumes() {
    return list(DoctorCheck.VOLUMES, VolumeInfo.class, VolumeClient.pathWithFiles());
  }

  <T> List<T> list(DoctorCheck part, Class<T> type, String... path) {
    return list(part, type, ApiPath.of(path));
  }

  private <T> List<T> list(DoctorCheck part, Class<T> type, ApiPath path) {
    try {
      return context.list(type, path);
    } catch (ApiException e) {
      if (e.status() != NOT_FOUND) {
        refused.accept(part, ApiException.reason(e));
      }
      return List.of();
    }
  }
}
