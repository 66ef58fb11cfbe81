package skep.shell.system;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.DataWarning;
import skep.client.IngressPort;
import skep.client.NetworkProblem;
import skep.client.PushedImages.ImageUse;
import skep.client.RevisionInfo;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.model.Certificate;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.VolumeInfo;
import skep.project.stack.Stacks;
import skep.project.volume.VolumeClient;
import skep.shell.command.CommandContext;
import skep.view.Problem;
import skep.view.ServiceHealth;
import skep.watch.Diagnosis;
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

  /// The same for what [#of] also reads for a service of this project.
  public static void prefetchProject(CommandContext context, String stack) {
    context.api().prefetch(statusPath());
    if (!stack.isEmpty()) {
      context.api().prefetch(Stacks.servicesOf(stack), Stacks.tasksOf(stack));
    }
  }

  public List<Problem> read(
      List<ServiceHealth> services, List<Node> nodes, Optional<SwarmStatus> status) {
    return read(services, nodes, status, volumes());
  }

  /// What is wrong with one service.
  ///
  /// @param problems those that no incident explains
  public record ServiceFindings(List<Diagnosis> incidents, List<Problem> problems) {}

  /// The rollback that cures a problem of the service or of its project, if there is one.
  public Optional<String> rollback(ServiceHealth service, List<Node> nodes) {
    var project = project(service, nodes);
    return read(project, nodes, status()).stream()
        .filter(Problem::isFixedByRollback)
        .map(Problem::fix)
        .findFirst();
  }

  private List<ServiceHealth> project(ServiceHealth service, List<Node> nodes) {
    var now = context.pacer().now();
    var stack = service.service().stack();
    var project = new ArrayList<>(List.of(service));
    if (!stack.isEmpty()) {
      var tasks = list(DoctorCheck.SERVICES, Task.class, Stacks.tasksOf(stack));
      for (var other : list(DoctorCheck.SERVICES, Service.class, Stacks.servicesOf(stack))) {
        if (!other.id().equals(service.service().id())) {
          var own = tasks.stream().filter(task -> task.serviceId().equals(other.id())).toList();
          project.add(ServiceHealth.of(other, own, nodes, now));
        }
      }
      project.sort(ServiceHealth.BY_NAME);
    }
    return project;
  }

  /// Judges the service together with the rest of its project, as `skep status` does.
  public ServiceFindings of(ServiceHealth service, List<Node> nodes) {
    var now = context.pacer().now();
    var stack = service.service().stack();
    var project = project(service, nodes);
    var volumes = volumes();
    var all = read(project, nodes, status(), volumes);
    var names = project.stream().map(ServiceHealth::name).toList();
    var revisions =
        stack.isEmpty() || all.stream().allMatch(it -> Collections.disjoint(it.services(), names))
            ? List.<RevisionInfo>of()
            : list(DoctorCheck.SERVICES, RevisionInfo.class, "skep", "stacks", stack, "revisions");
    var data = new SwarmData(volumes, List.of());
    var incidents =
        Diagnosis.of(project, List.of(service.name()), all, nodes, data, revisions, now);
    return new ServiceFindings(
        incidents.stream().filter(incident -> incident.affects(service.name())).toList(),
        all.stream()
            .filter(problem -> problem.services().contains(service.name()))
            .filter(problem -> incidents.stream().noneMatch(one -> one.explains(problem)))
            .toList());
  }

  private Optional<SwarmStatus> status() {
    try {
      return Optional.of(context.get(SwarmStatus.class, statusPath()));
    } catch (ApiException e) {
      refused.accept(DoctorCheck.SERVICES, ApiException.reason(e));
      return Optional.empty();
    }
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

  private static ApiPath statusPath() {
    return ApiPath.of("skep", "status");
  }
}
