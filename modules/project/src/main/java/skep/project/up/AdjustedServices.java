package skep.project.up;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeConfig;
import skep.compose.StackSpecs;
import skep.core.deployments.Rollouts;
import skep.model.ComposeLabels;
import skep.model.JobSchedule;
import skep.model.Service;
import skep.model.Task;
import skep.model.TaskSpec.RestartCondition;
import skep.project.data.DataGuard;
import skep.project.image.ImageWish;
import skep.project.image.ImageWish.When;
import skep.project.image.StackImages;
import skep.project.stack.SpecJson;
import skep.project.stack.SpecJson.MountJson;
import skep.project.stack.Stacks;
import skep.project.up.UpOptions.ExitWatch;
import skep.project.up.UpOptions.ImageOptions;
import skep.project.up.UpOptions.PullMode;
import skep.project.up.UpOptions.ServiceOverrides;
import skep.text.ImageName;
import skep.text.Value;

/// Applies the options by which `compose up` and `compose run` depart from the files. Used for one
/// attempt.
final class AdjustedServices {

  private final PlanContext context;
  private final UpImages reader;
  private final ImageOptions images;
  private final ServiceOverrides overrides;
  private final DataGuard data;
  private final String stack;
  private final List<Service> deployed;
  private Optional<ComposeConfig> files = Optional.empty();

  AdjustedServices(
      PlanContext context,
      UpImages reader,
      UpOptions options,
      DataGuard data,
      List<Service> deployed) {
    this.context = context;
    this.reader = reader;
    this.images = options.images();
    this.overrides = options.overrides();
    this.data = data;
    this.stack = data.app().name();
    this.deployed = deployed;
  }

  ComposeApp app() {
    var app = data.app();
    var services = new TreeMap<>(app.specs().services());
    overrides.scale().forEach((key, replicas) -> scale(services, key, replicas));
    overrides
        .oneOff()
        .ifPresent(run ->
            services.computeIfPresent(
                name(run.key()), (_, spec) -> withMounts(spec, run.mounts())));
    overrides
        .watch()
        .ifPresent(watch ->
            services.replaceAll((name, spec) ->
                runsOnce(watch, name, spec)
                    ? SpecJson.withRestartCondition(spec, RestartCondition.NONE)
                    : spec));
    if (overrides.onlyCreates()) {
      services.replaceAll((_, spec) -> SpecJson.withLabel(spec, ComposeLabels.CREATED, "true"));
    }
    var specs = app.specs().withServices(services);
    var builds = new TreeMap<>(app.builds());
    boolean hasBases =
        builds.values().stream()
            .flatMap(build -> build.additionalContexts().values().stream())
            .anyMatch(source -> source.startsWith("service:"));
    builds.keySet().removeIf(service -> !hasBases && isPulled(service));
    return app.withSpecs(specs).withBuilds(builds);
  }

  /// Whether the service gets its image, files, networks and secrets, but is not deployed.
  boolean withholds(String service) {
    return overrides.oneOff().filter(run -> name(run.key()).equals(service)).isPresent()
        || (overrides.keepsDeployed() && deployed(service).isPresent())
        || (overrides.onlyCreates() && !lacksContainers(service));
  }

  /// Whether `compose create` has to compare the service's containers with the files.
  boolean mayBeOutdated(Service service) {
    return overrides.onlyCreates()
        && !overrides.keepsDeployed()
        && service.rules().keepsContainer()
        && data.app().specs().services().containsKey(service.name())
        && service.schedule().isEmpty()
        && withholds(service.name());
  }

  /// @param canName whether the project runs in place
  StackSpecs withUnderscores(StackSpecs specs, boolean canName) {
    if (!canName) {
      if (UnderscoreNames.areWanted(data.options().source().environment())) {
        context.warn("warning: --compatibility changes names only in a project that runs in place");
      }
      return specs;
    }
    boolean areWanted = UnderscoreNames.areWanted(files().variables());
    for (var service : data.app().builds().keySet()) {
      if (areWanted && !inFiles(service).get("image").isTrue()) {
        context.warn(
            "warning: --compatibility does not rename images; for that name, write `image: %s`"
                .formatted(service));
      }
    }
    return UnderscoreNames.added(context, specs, deployed, areWanted);
  }

  /// A scheduled job gets its containers when it runs.
  private boolean lacksContainers(String service) {
    var spec = data.app().specs().services().get(service);
    return (spec == null || !spec.get("Labels").get(JobSchedule.LABEL).isPresent())
        && deployed(service).map(it -> Rollouts.isStopped(it) || isRemoved(it)).orElse(true);
  }

  /// Whether the service runs in place, and somebody has removed all of its containers.
  private boolean isRemoved(Service service) {
    if (!service.rules().keepsContainer()) {
      return false;
    }
    var live =
        context.get(TasksApi.ofStack(stack)).stream()
            .filter(task -> task.serviceId().equals(service.id()) && task.isLive())
            .toList();
    return !live.isEmpty() && live.stream().allMatch(Task::isRemoved);
  }

  /// Whether an earlier build of the service's image will do.
  boolean reusesImage(String service) {
    return images.reuses() && !inFiles(service).get("pull_policy").text().equals("build");
  }

  /// As in Compose, `--pull` overrules the policy of every service.
  ImageWish wish(String service) {
    var own = inFiles(service);
    var policy = own.get("pull_policy").text();
    var pull =
        switch (images.pull()) {
          case ALWAYS -> When.ALWAYS;
          case MISSING -> When.MISSING;
          case NEVER -> When.NEVER;
          case BY_POLICY ->
              switch (policy) {
                case "always" -> When.ALWAYS;
                case "never", "build" -> When.NEVER;
                default -> When.MISSING;
              };
        };
    var build = reusesImage(service) ? When.MISSING : When.ALWAYS;
    return new ImageWish(
        own.get("image").isTrue() ? pull : When.NEVER,
        images.builds() && data.app().builds().containsKey(service) ? build : When.NEVER);
  }

  /// With both `image:` and `build:`, Compose builds only what it cannot pull.
  private boolean isPulled(String service) {
    if (!reusesImage(service) || images.pull() == PullMode.NEVER || reader.expectsHost(stack)) {
      return false;
    }
    var own = inFiles(service);
    var image = ImageName.complete(own.get("image").text());
    if (image.isEmpty()
        || own.get("pull_policy").text().equals("never")
        || new StackImages(context, stack).has(image)) {
      return false;
    }
    return deployed(service).filter(old -> Stacks.runs(old, image)).isPresent()
        || reader.isInRegistry(image);
  }

  /// Another restart policy replaces the tasks, so a service that runs keeps the one that it has. A
  /// one-shot is not watched, and has a rule of its own.
  private boolean runsOnce(ExitWatch watch, String service, Value spec) {
    if (watch.decisive().map(this::name).equals(Optional.of(service))) {
      return true;
    }
    var own = inFiles(service);
    if (Stacks.isOneShot(spec)
        || own.get("restart").isPresent()
        || own.at("deploy.restart_policy").isPresent()) {
      return false;
    }
    var running = deployed(service).filter(this::isRunning);
    return running.isEmpty()
        || running.get().spec().taskTemplate().restartPolicy().condition() == RestartCondition.NONE;
  }

  private boolean isRunning(Service service) {
    return context.get(TasksApi.ofStack(stack)).stream()
        .anyMatch(task -> task.serviceId().equals(service.id()) && task.asEnded().isLive());
  }

  private void scale(Map<String, Value> services, String key, long replicas) {
    var name = name(key);
    var spec = services.get(name);
    if (spec == null
        || SpecJson.read(spec).mode().replicated().isEmpty()
        || (withholds(name) && deployed(name).filter(this::mayBeOutdated).isEmpty())) {
      throw new UserError(
          Exit.FAILED,
          "cannot scale %s: it is global, a job, or not deployed by this command".formatted(key),
          spec != null && SpecJson.read(spec).mode().replicated().isEmpty()
              ? "leave --scale out for it; nothing was changed"
              : "for a deployed service, use `skep scale %s=%d`".formatted(name, replicas));
    }
    services.put(name, SpecJson.withReplicas(spec, replicas));
  }

  private Value withMounts(Value spec, List<Value> mounts) {
    var declared = files().complete().get("volumes").fields().keySet();
    var all = new ArrayList<>(SpecJson.mounts(spec));
    for (var given : mounts) {
      var mount = MountJson.of(given);
      var source = mount.source();
      boolean isKey = mount.parsed().type().equals("volume") && declared.contains(source);
      all.removeIf(other -> other.parsed().target().equals(mount.parsed().target()));
      all.add(isKey ? mount.withSource(files().objectName("volumes", source)) : mount);
    }
    return all.isEmpty() ? spec : SpecJson.withMounts(spec, all);
  }

  private String name(String key) {
    return StackSpecs.serviceName(stack, key);
  }

  private Optional<Service> deployed(String service) {
    return deployed.stream().filter(each -> each.name().equals(service)).findFirst();
  }

  /// The service's entry in the merged files.
  private Value inFiles(String service) {
    return files().complete().get("services").fields().entrySet().stream()
        .filter(entry -> name(entry.getKey()).equals(service))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElse(Value.nothing());
  }

  /// Read on demand, because a plain `up` does not need them.
  private ComposeConfig files() {
    if (files.isEmpty()) {
      files = Optional.of(ComposeConfig.readLeniently(data.options()));
    }
    return files.get();
  }
}
