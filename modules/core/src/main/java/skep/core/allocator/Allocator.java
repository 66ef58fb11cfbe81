package skep.core.allocator;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import skep.core.allocator.NetworkAddresses.NoneFree;
import skep.core.orchestrator.Dependencies;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.Draft;
import skep.core.store.TaskReason;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.Service.Endpoint;
import skep.model.Service.VirtualIp;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;

/// Allocates published ports to services, and moves their new tasks from NEW to PENDING. A task
/// whose service lacks a port or waits for another service stays NEW and says so.
public final class Allocator implements Reconciler {
  static final String MESSAGE = "pending task scheduling";

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    // The draft prevents two services from getting the same port in one pass.
    var draft = new Draft(inputs.state());
    var addresses = new NetworkAddresses(inputs.state());
    for (var id : servicesToCheck(inputs)) {
      Function<Task, TaskReason> lacking = _ -> TaskReason.NONE;
      var service = inputs.state().service(id);
      if (service.isPresent()) {
        var missing = endpoint(draft, service.get(), addresses, inputs.now(), plan);
        lacking =
            missing.isEmpty()
                ? Dependencies.awaited(inputs, service.get())
                : _ -> TaskReason.of(CauseKind.ALLOCATION, missing);
      }
      for (var task : inputs.state().tasksOfService(id).values()) {
        if (task.state() == TaskState.NEW && task.isLive() && !plan.isFull(id, inputs.now())) {
          tasks(task, draft.state().service(id), lacking.apply(task), inputs, addresses, plan);
        }
      }
    }
    return plan.plan();
  }

  /// The changed services. If one of them released ports, also the services that wait for a port.
  private static Set<String> servicesToCheck(Inputs inputs) {
    var ids = new TreeSet<>(inputs.dirty().services());
    var waiting = new TreeSet<String>();
    boolean isFreed =
        ids.stream()
            .anyMatch(id -> inputs.state().service(id).map(Allocator::mayFree).orElse(true));
    if (isFreed) {
      inputs.state().services().values().stream()
          .filter(Allocator::isLacking)
          .forEach(service -> waiting.add(service.id()));
    }
    // An address may have become free.
    inputs.state().unattached().values().forEach(task -> ids.add(task.serviceId()));
    // The waiting services come last, so that they see what this pass frees.
    var ordered = new LinkedHashSet<>(ids);
    waiting.forEach(ordered::addLast);
    return ordered;
  }

  private static boolean mayFree(Service service) {
    return service.rules().keepsContainer()
        || service
            .endpoint()
            .filter(endpoint -> !endpoint.spec().equals(service.spec().endpointSpec()))
            .isPresent();
  }

  private static boolean isLacking(Service service) {
    return service.ports().size() < service.spec().endpointSpec().ports().size();
  }

  /// @return a message about the missing port or address; empty if the service has all
  private static String endpoint(
      Draft draft, Service service, NetworkAddresses addresses, Instant now, PlanBuilder plan) {
    if (service.spec().endpointSpec().ports().isEmpty()
        && service.endpoint().isEmpty()
        && service.spec().taskTemplate().networkIds().isEmpty()) {
      return "";
    }
    // A held service keeps the endpoint of the version that serves, which may stop and start in
    // place.
    boolean keepsOld = service.rollout().isHeld() && !service.reachedSpec().equals(service.spec());
    if (keepsOld && (!service.rules().keepsContainer() || service.endpoint().isEmpty())) {
      return "";
    }
    var reached = keepsOld ? service.withSpec(service.reachedSpec()) : service;
    var given = PublishedPorts.give(draft.state(), reached);
    var lost = PublishedPorts.lost(draft.state(), reached);
    var ports = new ArrayList<>(given.endpoint().ports());
    lost.forEach(conflict -> ports.remove(conflict.port()));
    if (!PublishedPorts.areHeld(draft.state(), service)) {
      // A number that skep has chosen stays, because nobody else asks for it.
      ports.removeIf(it -> it.publishedPort() != 0 && given.endpoint().spec().ports().contains(it));
    }
    List<VirtualIp> virtualIps;
    try {
      virtualIps =
          keepsOld ? service.endpoint().orElseThrow().virtualIps() : addresses.virtualIps(service);
    } catch (NoneFree e) {
      return String.valueOf(e.getMessage());
    }
    var endpoint = new Endpoint(given.endpoint().spec(), ports, virtualIps);
    if (service.endpoint().filter(endpoint::equals).isEmpty()) {
      var published = endpoint.ports().stream().map(PortConfig::published).toList().toString();
      var changed = service.withEndpoint(Optional.of(endpoint)).withUpdatedAt(now);
      plan.put(
          service.spec().name()
              + " -> ports "
              + published
              + virtualIps.stream().map(ip -> ", " + ip.address()).collect(Collectors.joining()),
          changed);
      draft.put(changed);
    }
    return !lost.isEmpty()
        ? lost.getFirst().text()
        : given.lacking().stream().findFirst().map(PublishedPorts::noneFree).orElse("");
  }

  private static void tasks(
      Task task,
      Optional<Service> service,
      TaskReason missing,
      Inputs inputs,
      NetworkAddresses addresses,
      PlanBuilder plan) {
    var lacking = missing;
    var networks = task.networks();
    if (lacking.equals(TaskReason.NONE) && networks.isEmpty()) {
      try {
        networks = addresses.attachments(task, service);
      } catch (NoneFree e) {
        lacking = TaskReason.of(CauseKind.ALLOCATION, String.valueOf(e.getMessage()));
      }
    }
    if (lacking.equals(TaskReason.NONE)) {
      plan.put(
          task.name() + " -> pending",
          task.withNetworks(networks)
              .withStatus(TaskStatus.of(inputs.now(), TaskState.PENDING, MESSAGE))
              .withUpdatedAt(inputs.now()));
    } else if (!task.status().err().equals(lacking.text())) {
      plan.put(
          task.name() + " waits: " + lacking.text(),
          task.withStatus(lacking.in(TaskStatus.of(inputs.now(), TaskState.NEW, "created")))
              .withUpdatedAt(inputs.now()));
    }
  }
}
