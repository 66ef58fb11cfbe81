package skep.core.requests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.model.ComposeLabels.HIDES_TEXTS;
import static skep.model.ComposeLabels.OMITS_BACKUPS;
import static skep.model.ComposeLabels.UNTRACKED;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.core.requests.ControlException.Kind;
import skep.core.revisions.Revisions;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.Limits;
import skep.model.ProjectSource;
import skep.model.ProjectVariables;
import skep.model.RolloutLabels;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.protocol.ProjectChange;

/// The part of a deployment that concerns the variables and sources of a project. No message has a
/// value. Used for one deployment.
final class ProjectRequests {
  private static final int VALUE_BYTES_MAX = 60 << 10;
  private static final int PROJECT_BYTES_MAX = 256 << 10;
  private static final int COUNT_MAX = 1_000;

  /// Limits for the whole swarm, since every manager has these objects in its heap.
  private static final int VARIABLES_BYTES_MAX = 4 << 20;

  private static final int SOURCES_BYTES_MAX = 8 << 20;

  private final String stack;
  private final ProjectChange change;
  private final Draft draft;
  private final Instant now;

  /// The id of each service's new source, by name; empty if it has none.
  private final SortedMap<String, String> sources = new TreeMap<>();

  ProjectRequests(String stack, ProjectChange change, Draft draft, Instant now) {
    this.stack = stack;
    this.change = change;
    this.draft = draft;
    this.now = now;
  }

  /// Stores variables and sources. Comes before the services.
  ///
  /// @param closed the services that the caller may not change, which keep their stored source
  /// @throws ControlException if the client has read an earlier state, or a variable is refused
  void store(Supplier<String> ids, List<Service> closed) {
    var known =
        draft.state().object(ProjectVariables.KIND, stack).orElse(ProjectVariables.none(stack));
    if (change.variablesRead().filter(read -> !read.equals(known.version())).isPresent()) {
      throw outdated("variables");
    }
    if (change.changesVariables()) {
      var versions = new TreeMap<String, Version>();
      Revisions.servicesOf(draft.state(), stack)
          .forEach(it -> versions.put(it.name(), it.version()));
      if (!versions.equals(change.servicesRead())) {
        throw outdated("services");
      }
      storeVariables(known.values());
    }
    for (var source : change.sources()) {
      var id = storeSource(source.data(), ids);
      source.services().forEach(name -> sources.put(name, id));
    }
    closed.forEach(
        it -> sources.put(it.name(), it.labels().getOrDefault(ComposeLabels.SOURCE, "")));
  }

  private ControlException outdated(String what) {
    return new ControlException(
        Kind.OUT_OF_SEQUENCE,
        "the %s of %s have changed while this command ran".formatted(what, stack),
        "run it again; no service was updated");
  }

  private void storeVariables(SortedMap<String, String> before) {
    if (!stack.matches("[a-z0-9][a-z0-9_-]{0,62}")) {
      throw invalid("invalid project name \"%s\"".formatted(Limits.shortened(stack)));
    }
    change.set().forEach(ProjectRequests::check);
    var values = new TreeMap<>(before);
    values.putAll(change.set());
    change.removed().forEach(values::remove);
    if (values.size() > COUNT_MAX || bytes(values) > PROJECT_BYTES_MAX) {
      throw invalid(
          "a project holds at most %d variables with %d KiB in all"
              .formatted(COUNT_MAX, PROJECT_BYTES_MAX >> 10));
    }
    long growth = bytes(values) - bytes(before);
    var all = draft.state().all(ProjectVariables.KIND).values().stream();
    if (growth > 0
        && all.mapToLong(it -> bytes(it.values())).sum() + growth > VARIABLES_BYTES_MAX) {
      throw invalid(
          "a swarm holds at most %d MiB of variables".formatted(VARIABLES_BYTES_MAX >> 20));
    }
    if (values.equals(before)) {
      return;
    }
    if (values.isEmpty()) {
      draft.remove(ProjectVariables.KIND, stack);
    } else {
      draft.put(new ProjectVariables(stack, Version.NONE, now, values, new TreeMap<>()));
    }
  }

  private static void check(String name, String value) {
    if (!ProjectVariables.isName(name) || ProjectVariables.isSetting(name)) {
      throw invalid(
          "a variable's name has letters, digits and _ . - and does not begin with COMPOSE_");
    }
    if (value.getBytes(UTF_8).length > VALUE_BYTES_MAX || value.indexOf(0) >= 0) {
      throw invalid(
          "the value of %s must be a text of at most %d KiB, without NUL"
              .formatted(name, VALUE_BYTES_MAX >> 10));
    }
  }

  private static ControlException invalid(String message) {
    return new ControlException(Kind.INVALID, message, "nothing was changed");
  }

  /// With a share for what each entry takes in the heap.
  private static long bytes(Map<String, String> values) {
    return values.entrySet().stream()
        .mapToLong(each -> 100L + each.getKey().length() + each.getValue().getBytes(UTF_8).length)
        .sum();
  }

  /// @return empty if it does not fit; a deployment does not fail for that
  private String storeSource(String data, Supplier<String> ids) {
    var all = draft.state().all(ProjectSource.KIND).values();
    var same =
        all.stream().filter(it -> it.stack().equals(stack) && it.data().equals(data)).findFirst();
    if (same.isPresent()) {
      return same.get().id();
    }
    var needed = named(draft.state().services().values().stream().flatMap(Revisions::ownSpecs));
    long bytes =
        all.stream()
            .filter(it -> needed.contains(it.id()))
            .mapToLong(it -> it.data().length())
            .sum();
    if (data.isEmpty()
        || data.length() > ProjectSource.DATA_MAX
        || bytes + data.length() > SOURCES_BYTES_MAX) {
      return "";
    }
    var source = new ProjectSource(ids.get(), Version.NONE, now, stack, data, "");
    draft.put(source);
    return source.id();
  }

  /// The spec with the id of its source.
  ServiceSpec labelled(ServiceSpec spec) {
    var id = sources.get(spec.name());
    return id == null ? spec : withLabel(spec, ComposeLabels.SOURCE, id);
  }

  /// Gives the services that a deployment has left as they were their new notes. That is no update.
  ///
  /// @param deployed the specs of the deployment
  void relabel(List<ServiceSpec> deployed) {
    for (var service : Revisions.servicesOf(draft.state(), stack)) {
      var spec = labelled(service.spec());
      var given = deployed.stream().filter(it -> it.name().equals(service.name())).findFirst();
      if (given.isPresent()) {
        for (var note :
            List.of(
                HIDES_TEXTS,
                OMITS_BACKUPS,
                UNTRACKED,
                RolloutLabels.OPEN_PARALLELISM,
                RolloutLabels.OPEN_FAILURE_ACTION)) {
          spec = withLabel(spec, note, given.get().labels().getOrDefault(note, ""));
        }
      }
      if (!spec.equals(service.spec())) {
        draft.put(service.withSpec(spec));
      }
    }
  }

  private static ServiceSpec withLabel(ServiceSpec spec, String label, String value) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(label, value);
    labels.remove(label, "");
    return spec.withLabels(labels);
  }

  /// Removes the sources that nothing names, and beyond the limit the oldest of those that only
  /// revisions name.
  static void removeIdleSources(Draft draft) {
    var state = draft.state();
    var all = state.all(ProjectSource.KIND).values();
    if (all.isEmpty()) {
      return;
    }
    var services = state.services().values();
    var needed = named(services.stream().flatMap(Revisions::ownSpecs));
    var wanted = named(services.stream().flatMap(service -> Revisions.specs(state, service)));
    var order =
        Comparator.comparing((ProjectSource it) -> !needed.contains(it.id()))
            .thenComparing(ProjectSource::updatedAt, Comparator.reverseOrder());
    long bytes = 0;
    for (var source : all.stream().sorted(order).toList()) {
      bytes += wanted.contains(source.id()) ? source.data().length() : 0;
      if (!wanted.contains(source.id())
          || (bytes > SOURCES_BYTES_MAX && !needed.contains(source.id()))) {
        draft.remove(ProjectSource.KIND, source.id());
      }
    }
  }

  private static Set<String> named(Stream<ServiceSpec> specs) {
    var ids = new TreeSet<String>();
    specs.forEach(spec -> ids.add(spec.labels().getOrDefault(ComposeLabels.SOURCE, "")));
    return ids;
  }
}
