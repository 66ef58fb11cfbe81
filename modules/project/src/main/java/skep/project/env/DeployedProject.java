package skep.project.env;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.common.NetworksApi;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.GivenValue;
import skep.compose.KeptValues;
import skep.compose.ProjectInputs;
import skep.compose.VariableUse;
import skep.compose.VariableUse.VariableEffect;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ProjectSource;
import skep.model.ProjectVariables;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.project.stack.SpecJson;
import skep.text.Value;

/// A project as the swarm has it.
///
/// @param specs of its services by name, with networks by name
/// @param versions of its services by name
/// @param parts services that were deployed together; after `up SERVICE` or a rollback, several
public record DeployedProject(
    ProjectVariables variables,
    SortedMap<String, Value> specs,
    SortedMap<String, Version> versions,
    List<DeployedPart> parts) {

  /// The services that have one source.
  ///
  /// @param app what `inputs` give
  /// @param author the deployer who has stored the source; empty for an administrator
  public record DeployedPart(
      SortedSet<String> services, ProjectInputs inputs, ComposeApp app, String author) {
    /// The values that these services have from outside the swarm, by their keys.
    SortedMap<String, GivenValue> values() {
      var values = new TreeMap<>(app.variables().local().values());
      values.keySet().removeIf(key -> !needs(key));
      return values;
    }

    /// Whether another value has been stored for this key since the deployment.
    boolean isSuperseded(String key, SortedMap<String, String> stored) {
      var value = stored.get(KeptValues.nameOf(key));
      return value != null && !value.equals(inputs.stored().get(KeptValues.nameOf(key)));
    }

    boolean needs(String key) {
      return app.variables().isNeeded(key, service -> services.contains(service));
    }

    List<VariableUse> uses(String variable) {
      return app.variables().of(variable).stream()
          .filter(use -> services.contains(use.service()))
          .toList();
    }

    /// Whether the service of `use` was deployed with `value` for that variable.
    boolean has(VariableUse use, Optional<String> value) {
      return value.equals(
          app.variables().takesAll(use.service())
              ? Optional.ofNullable(inputs.stored().get(use.variable()))
              : app.variables().value(use.variable()));
    }
  }

  public static DeployedProject read(PlanContext context, String stack) {
    var variables = context.get(StacksApi.variables(stack));
    var networks = new TreeMap<String, String>();
    var specs = new TreeMap<String, Value>();
    var versions = new TreeMap<String, Version>();

    var services = context.get(ServicesApi.ofStack(stack).json()).items();
    for (var network : context.get(NetworksApi.resources().json()).items()) {
      networks.put(network.get("Id").text(), network.get("Name").text());
    }
    for (var service : services) {
      var spec = service.get("Spec");
      var name = SpecJson.read(spec).name();
      specs.put(name, SpecJson.withNetworkTargets(spec, id -> networks.getOrDefault(id, id)));
      versions.put(name, new Version(service.at("Version.Index").number()));
    }
    return new DeployedProject(
        variables,
        specs,
        versions,
        parts(context, stack, specs.values().stream().map(SpecJson::read).toList()));
  }

  /// Returns the parts of a stack, the newest first.
  public static List<DeployedPart> parts(PlanContext context, String stack) {
    return parts(
        context,
        stack,
        context.get(ServicesApi.ofStack(stack)).stream().map(Service::spec).toList());
  }

  private static List<DeployedPart> parts(
      PlanContext context, String stack, List<ServiceSpec> specs) {
    var ids = new TreeMap<String, String>();
    specs.forEach(it -> ids.put(it.name(), it.labels().getOrDefault(ComposeLabels.SOURCE, "")));
    var sources = ids.isEmpty() ? List.<ProjectSource>of() : context.get(StacksApi.sources(stack));
    return sources.stream()
        .sorted(ProjectSource.NEWEST_FIRST)
        .flatMap(source ->
            part(stack, source.data(), source.author(), it -> source.id().equals(ids.get(it)))
                .stream())
        .toList();
  }

  /// Returns the variables that were replaced or removed after the services of a release got their
  /// values.
  ///
  /// @param release the number of a kept release, or empty for the currently deployed services
  public static List<ReplacedVariable> replacedIn(
      PlanContext context, String stack, Optional<Long> release) {
    prefetchReplaced(context, stack, release);
    var parts = new ArrayList<DeployedPart>();
    for (var source : context.get(StacksApi.sourcesOfRelease(stack, release))) {
      part(stack, source.data(), "", source.services()::contains).ifPresent(parts::add);
    }
    return ReplacedVariable.find(context.get(StacksApi.variables(stack)), parts);
  }

  /// Requests what [#replacedIn] reads.
  public static void prefetchReplaced(PlanContext context, String stack, Optional<Long> release) {
    context.prefetch(StacksApi.sourcesOfRelease(stack, release), StacksApi.variables(stack));
  }

  /// @param hasSource tests whether the service with the given name was deployed from this source
  private static Optional<DeployedPart> part(
      String stack, String data, String author, Predicate<String> hasSource) {
    var inputs = SourceCodec.decode(data);
    if (inputs.isEmpty()) {
      return Optional.empty();
    }
    try {
      var app = inputs.get().read(stack);
      var services = new TreeSet<>(app.specs().services().keySet());
      services.removeIf(hasSource.negate());
      return Optional.of(new DeployedPart(services, inputs.get(), app, author));
    } catch (ComposeException _) {
      return Optional.empty(); // A newer skep has deployed it; `withoutSource` names its services.
    }
  }

  public String stack() {
    return variables.id();
  }

  /// The values that `up` has kept from an earlier release, by name.
  public SortedMap<String, GivenValue> kept() {
    var kept = new TreeMap<String, GivenValue>();
    for (var part : parts) {
      var own = part.values();
      own.keySet().retainAll(part.inputs().kept().all().keySet());
      own.keySet().removeIf(key -> part.isSuperseded(key, variables.values()));
      own.forEach((key, value) -> kept.putIfAbsent(KeptValues.nameOf(key), value));
    }
    return kept;
  }

  /// Whether the variable is stored or kept, or was stored when one of the services was deployed.
  public boolean knows(String variable) {
    return variables.values().containsKey(variable)
        || kept().containsKey(variable)
        || parts.stream().anyMatch(part -> part.inputs().stored().containsKey(variable));
  }

  /// The services that only `skep up` can give variables.
  public SortedSet<String> withoutSource() {
    var names = new TreeSet<>(specs.keySet());
    parts.forEach(part -> names.removeAll(part.services()));
    return names;
  }

  /// The services that a new value of the variable updates at once. [VariablePlan] updates none if
  /// the files use the variable in a place that needs `skep up`.
  public List<String> receiversOf(String variable) {
    var uses = parts.stream().flatMap(part -> part.uses(variable).stream());
    boolean needsUp =
        parts.stream()
            .flatMap(part -> part.app().variables().of(variable).stream())
            .anyMatch(use -> use.effect() == VariableEffect.LAYOUT);
    return uses.filter(use -> !needsUp && use.effect() == VariableEffect.RUNTIME)
        .map(VariableUse::service)
        .distinct()
        .sorted()
        .toList();
  }

  /// The services that use a stored or kept variable, for people.
  public SortedSet<String> usersOf(String variable) {
    var users = new TreeSet<String>();
    var value =
        Optional.ofNullable(variables.values().get(variable))
            .filter(_ -> !kept().containsKey(variable));
    for (var part : parts) {
      var uses = part.uses(variable);
      for (var service : part.services()) {
        var own = uses.stream().filter(use -> use.service().equals(service)).toList();
        var name = service.substring(stack().length() + 1);
        if (own.stream().anyMatch(use -> use.effect() != VariableEffect.BUILD)) {
          users.add(
              value.isEmpty() || part.has(own.getFirst(), value) ? name : name + " (other value)");
        } else if (!own.isEmpty()) {
          users.add(name + " (build)");
        }
      }
    }
    return users;
  }
}
