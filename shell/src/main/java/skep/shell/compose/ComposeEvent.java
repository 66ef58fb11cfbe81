package skep.shell.compose;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import skep.core.deployments.Rollouts;
import skep.core.orchestrator.ContainerOrders;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.project.stack.SpecJson;
import skep.project.up.PlannedStack;
import skep.project.up.UpOptions;
import skep.project.up.UpPlan;
import skep.project.up.UpStep;
import skep.project.volume.VolumeClient;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.model.VolumeInfo;

/// What Compose's progress says of one object. Programs tell by these whether anything changed.
///
/// @param id such as `Container shop-db-1`
record ComposeEvent(String id, EventAction action) {
  enum EventAction {
    PULL("Pulling", "Pulled"),
    BUILD("Building", "Built"),
    CREATE("Creating", "Created"),
    RECREATE("Recreate", "Recreated"),
    START("Starting", "Started"),
    RESTART("Restarting", "Restarted"),
    STOP("Stopping", "Stopped"),
    KILL("Killing", "Killed"),
    REMOVE("Removing", "Removed"),
    KEEP("Running", "Running");

    final String begun;
    final String done;

    EventAction(String begun, String done) {
      this.begun = begun;
      this.done = done;
    }
  }

  /// What `pull` says of a service. Compose has these in the field `text`, and not in `status`.
  enum PullPhase {
    SKIPPED("Skipped - Nothing to pull"),
    PULLING("Pulling"),
    /// Stands for the layers of an image that the host did not have.
    DOWNLOADING("Downloading"),
    PULLED("Pulled"),
    FAILED("Error");

    final String text;

    PullPhase(String text) {
      this.text = text;
    }
  }

  static List<ComposeEvent> ofImages(Collection<String> names, EventAction action) {
    return names.stream().map(name -> new ComposeEvent("Image " + name, action)).toList();
  }

  /// The action for each container of a service.
  static List<ComposeEvent> of(ComposeStack stack, Service service, EventAction action) {
    return LongStream.rangeClosed(1, Math.max(1, replicas(service.spec())))
        .mapToObj(number -> new ComposeEvent(container(stack, service.spec(), number), action))
        .toList();
  }

  static List<ComposeEvent> of(ComposeStack stack, UpPlan plan, UpOptions options) {
    var events = new ArrayList<ComposeEvent>();
    for (var step : plan.steps()) {
      if (step instanceof UpStep.BuildImages(var build)) {
        events.addAll(ofImages(build.names(), EventAction.BUILD));
      } else if (step instanceof UpStep.FetchImages(var work, _)) {
        events.addAll(ofImages(work.pulls(), EventAction.PULL));
        var builds = work.builds().stream().filter(name -> !work.pulls().contains(name)).toList();
        events.addAll(ofImages(builds, EventAction.BUILD));
      } else if (step instanceof UpStep.TakeDown down) {
        down.services().forEach(service -> events.addAll(of(stack, service, EventAction.REMOVE)));
      } else if (step instanceof UpStep.PlanAgain) {
        break;
      } else if (step instanceof UpStep.Deploy) {
        var planned = plan.stack().orElseThrow();
        events.addAll(of(stack, planned.changes().changes().changes()));
        events.addAll(newVolumes(stack, planned));
        for (var spec : planned.specs().services().values()) {
          events.addAll(of(stack, planned, SpecJson.read(spec), options));
        }
      }
    }
    return events;
  }

  /// The networks that come or go, and the services that go.
  static List<ComposeEvent> of(ComposeStack stack, List<StackChange> changes) {
    var events = new ArrayList<ComposeEvent>();
    for (var change : changes) {
      boolean leaves = change.action().equals(StackChange.REMOVE);
      if (change.kind().equals("network")
          && (leaves || change.action().equals(StackChange.CREATE))) {
        events.add(
            new ComposeEvent(
                "Network " + change.name(), leaves ? EventAction.REMOVE : EventAction.CREATE));
      }
      stack.deployed().stream()
          .filter(service -> leaves && service.id().equals(change.id()))
          .forEach(service -> events.addAll(of(stack, service, EventAction.REMOVE)));
    }
    return events;
  }

  private static List<ComposeEvent> newVolumes(ComposeStack stack, PlannedStack plan) {
    var known = new VolumeClient(stack.context()).all().stream().map(VolumeInfo::name).toList();
    var declared =
        stack.files().complete().get("volumes").fields().keySet().stream()
            .map(key -> stack.files().objectName("volumes", key))
            .toList();
    return plan.specs().services().values().stream()
        .map(SpecJson::read)
        .filter(spec -> change(plan, spec).isPresent())
        .flatMap(spec -> spec.taskTemplate().containerSpec().mounts().stream())
        .filter(mount -> declared.contains(mount.source()) && !known.contains(mount.source()))
        .map(mount -> new ComposeEvent("Volume " + mount.source(), EventAction.CREATE))
        .toList();
  }

  private static List<ComposeEvent> of(
      ComposeStack stack, PlannedStack plan, ServiceSpec spec, UpOptions options) {
    var old =
        plan.changes().deployed().stream().filter(it -> it.name().equals(spec.name())).findFirst();
    boolean isStopped =
        old.filter(Rollouts::isStopped).isPresent()
            || change(plan, spec)
                .filter(it -> it.details().contains(ContainerOrders.START_DETAIL))
                .isPresent();
    long wanted = replicas(spec);
    long before = isStopped ? wanted : old.map(it -> replicas(it.spec())).orElse(0L);
    boolean isEdited =
        change(plan, spec)
            .filter(change -> !((isStopped || before != wanted) && onlyStartsOrScales(change)))
            .isPresent();
    boolean isForced = options.recreates() && options.isNamed(stack.name(), spec.name());
    boolean restarts = isStopped || plan.restarts().services().containsKey(spec.name());
    var events = new ArrayList<ComposeEvent>();
    for (long number = 1; number <= Math.max(before, wanted); number++) {
      Stream<EventAction> actions;
      if (number > wanted) {
        actions = Stream.of(EventAction.REMOVE);
      } else if (number > before) {
        actions = Stream.of(EventAction.CREATE, EventAction.START);
      } else if (isEdited || isForced) {
        actions = Stream.of(EventAction.RECREATE, EventAction.START);
      } else {
        actions = Stream.of(restarts ? EventAction.START : EventAction.KEEP);
      }
      var id = container(stack, spec, number);
      actions
          .filter(action -> action != EventAction.START || !options.overrides().onlyCreates())
          .forEach(action -> events.add(new ComposeEvent(id, action)));
    }
    return events;
  }

  private static Optional<StackChange> change(PlannedStack plan, ServiceSpec spec) {
    return plan.changes().changes().changes().stream()
        .filter(change -> change.kind().equals("service") && change.name().equals(spec.name()))
        .findFirst();
  }

  /// A stopped or created service has a label that says so.
  private static boolean onlyStartsOrScales(StackChange change) {
    return change.details().stream()
        .filter(field -> !field.equals(ContainerOrders.START_DETAIL))
        .allMatch(field -> field.startsWith("Mode") || field.startsWith("Labels.skep."));
  }

  private static long replicas(ServiceSpec spec) {
    return spec.mode().isReplicated() ? spec.mode().replicas() : 1;
  }

  static String container(ComposeStack stack, ServiceSpec spec, long number) {
    var usual = "%s-%s-%d".formatted(stack.name(), stack.keyOf(spec.name()), number);
    return "Container "
        + (number == 1 ? spec.labels().getOrDefault(ComposeLabels.CONTAINER_NAME, usual) : usual);
  }
}
