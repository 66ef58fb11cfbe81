package skep.project.env;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.StackSpecs;
import skep.compose.VariableUse;
import skep.compose.VariableUse.VariableEffect;
import skep.model.ClusterObject;
import skep.model.ContainerSpec;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.SecretReference;
import skep.project.env.DeployedProject.DeployedPart;
import skep.project.stack.SpecJson;
import skep.project.stack.StackWrite;
import skep.protocol.ProjectChange;
import skep.protocol.ProjectChange.ServicesSource;
import skep.text.ImageName;
import skep.text.Value;

/// What a change of variables means for a deployed project. Each part is read from its source with
/// the old and the new values, and the difference is applied to the live specs. Pure.
public final class VariablePlan {
  private static final int NAMES_SHOWN = 20;

  private final DeployedProject project;
  private final SortedMap<String, String> set;
  private final List<String> removed;

  private final SortedMap<String, Value> services = new TreeMap<>();
  private final SortedMap<String, Value> secrets = new TreeMap<>();
  private final SortedMap<String, Value> configs = new TreeMap<>();
  private final SortedSet<String> newImages = new TreeSet<>();
  private final List<ServicesSource> sources = new ArrayList<>();
  private final Set<String> notes = new LinkedHashSet<>();

  /// @throws UserError if the deployed files cannot be read with the new values
  public VariablePlan(
      DeployedProject project, SortedMap<String, String> set, List<String> removed) {
    this.project = project;
    this.set = set;
    this.removed = removed;
    var names = new TreeSet<>(set.keySet());
    names.addAll(removed);
    noteUnused(names);
    names.removeIf(this::needsUp);
    project.parts().forEach(part -> apply(part, names));
  }

  private List<VariableUse> uses(String name) {
    return project.parts().stream().flatMap(part -> part.uses(name).stream()).toList();
  }

  private void noteUnused(SortedSet<String> names) {
    var unknown = project.withoutSource();
    var unused = names.stream().filter(name -> uses(name).isEmpty()).toList();
    if (project.specs().isEmpty()) {
      notes.add("%s is not deployed; `skep up` reads its variables".formatted(project.stack()));
    } else if (!unknown.isEmpty()) {
      notes.add(
          "the change is not applied to %s until `skep up`. The swarm lacks the Compose files, because `stack deploy` or an older skep made that release"
              .formatted(joined(unknown)));
    } else if (!unused.isEmpty()) {
      notes.add(
          "no deployed service uses %s; the Compose file can name a variable as ${NAME} or under environment:"
              .formatted(joined(unused)));
    }
  }

  /// Such a variable is applied nowhere, so that a mount and the path that a service is told agree.
  private boolean needsUp(String name) {
    var fields = new TreeSet<String>();
    for (var part : project.parts()) {
      boolean changes =
          set.containsKey(name)
              ? !part.app().variables().value(name).equals(Optional.of(set.get(name)))
              : part.inputs().stored().containsKey(name)
                  || part.inputs().kept().all().containsKey(name);
      part.app().variables().of(name).stream()
          .filter(use -> changes && use.effect() == VariableEffect.LAYOUT)
          .forEach(use -> fields.add(use.field()));
    }
    if (!fields.isEmpty() && removed.contains(name) && project.kept().containsKey(name)) {
      throw new UserError(
          Exit.CONFLICT,
          "only `up` can drop the kept value of %s, because the Compose file uses it in %s"
              .formatted(name, joined(fields)),
          "run `skep up --change-value %s`; nothing was changed"
              .formatted(ShellWords.quoted(name)));
    }
    if (!fields.isEmpty()) {
      notes.add(
          "%s is not applied until `skep up`, because the Compose file uses it in %s"
              .formatted(name, joined(fields)));
    }
    var built = new TreeSet<String>();
    uses(name).stream()
        .filter(use -> use.effect() == VariableEffect.BUILD)
        .forEach(use -> built.add(use.service()));
    if (!built.isEmpty()) {
      notes.add("the build of %s uses %s; only `skep up` builds".formatted(joined(built), name));
    }
    return !fields.isEmpty();
  }

  private void apply(DeployedPart part, SortedSet<String> all) {
    var names = new TreeSet<String>();
    var users = new TreeSet<String>();
    for (var name : all) {
      for (var use : part.uses(name)) {
        if (use.effect() != VariableEffect.BUILD) {
          names.add(name);
          users.add(use.service());
        }
      }
    }
    if (names.isEmpty()) {
      return;
    }
    var own = new TreeMap<>(set);
    own.keySet().retainAll(names);
    var inputs = part.inputs().with(own, removed.stream().filter(names::contains).toList());
    ComposeApp after;
    try {
      after = inputs.read(project.stack());
      var ports = after.addresses().portFaults();
      if (!ports.isEmpty()
          && project.specs().values().stream()
              .noneMatch(it -> SpecJson.read(it).rules().usesEngineNetworks())) {
        var _ = after.addresses().ignored();
      }
    } catch (ComposeException e) {
      throw new UserError(
          Exit.FAILED,
          "the deployed Compose files do not allow this change:\n" + e.getMessage(),
          "nothing was changed");
    }
    var before = part.app().specs();
    var newSecrets = changed(before.secrets(), after.specs().secrets());
    var newConfigs = changed(before.configs(), after.specs().configs());
    newSecrets.keySet().removeAll(onlyOfOthers(part, ContainerSpec::secrets));
    newConfigs.keySet().removeAll(onlyOfOthers(part, ContainerSpec::configs));
    secrets.putAll(newSecrets);
    configs.putAll(newConfigs);
    for (var name : part.services()) {
      var live = project.specs().getOrDefault(name, Value.nothing());
      var spec = patched(name, part.app(), after, live);
      spec =
          SpecJson.withNewest(
              spec,
              file ->
                  (file instanceof SecretReference ? newSecrets : newConfigs)
                      .containsKey(file.name()));
      // An unchanged user is waited for, and its failed update is tried again.
      if (users.contains(name) || !spec.equals(live)) {
        services.put(name, spec);
      }
    }
    sources.add(new ServicesSource(List.copyOf(part.services()), SourceCodec.encode(inputs)));
    names.forEach(name -> noteOtherValue(name, part, after));
  }

  /// The secrets or configs in a part's files whose users have been deployed from other files
  /// since.
  private static Set<String> onlyOfOthers(
      DeployedPart part, Function<ContainerSpec, List<? extends FileReference>> files) {
    var own = new TreeSet<String>();
    var others = new TreeSet<String>();
    for (var service : part.app().specs().services().entrySet()) {
      for (var use : files.apply(SpecJson.container(service.getValue()))) {
        (part.services().contains(service.getKey()) ? own : others).add(use.name());
      }
    }
    others.removeAll(own);
    return others;
  }

  private void noteOtherValue(String name, DeployedPart part, ComposeApp after) {
    if (set.containsKey(name) && part.inputs().isFromEnvironment(name)) {
      notes.add(
          "the last `skep up` took %s from the shell's environment; unset it there, or the next `skep up` asks which value to use"
              .formatted(name));
    } else if (!set.containsKey(name) && after.variables().value(name).isPresent()) {
      notes.add(
          "the services now get the value that %s had on the machine that ran `skep up`"
              .formatted(name));
    }
  }

  /// An image that `up` builds stays: no node has one of the new name.
  private Value patched(String name, ComposeApp before, ComposeApp after, Value live) {
    var old = before.specs().services().getOrDefault(name, Value.nothing());
    var next = after.specs().services().getOrDefault(name, old);
    var image = SpecJson.image(old);
    if (!image.equals(SpecJson.image(next))) {
      if (before.builds().values().stream()
          .anyMatch(it -> ImageName.complete(it.image()).equals(image))) {
        notes.add("%s keeps its image until `skep up` builds the new one".formatted(name));
        var label = SpecJson.read(old).labels().getOrDefault(ClusterObject.STACK_IMAGE_LABEL, "");
        next =
            SpecJson.withLabel(
                SpecJson.withImage(next, image), ClusterObject.STACK_IMAGE_LABEL, label);
      } else {
        newImages.add(name);
      }
    }
    // A service that was deployed without its backup settings must not get a part of them.
    return SpecBackups.areIn(live)
        ? SpecPatch.apply(old, next, live)
        : SpecPatch.apply(SpecBackups.without(old), SpecBackups.without(next), live);
  }

  private static SortedMap<String, Value> changed(
      Map<String, Value> before, Map<String, Value> after) {
    var changed = new TreeMap<>(after);
    changed.entrySet().removeIf(each -> each.getValue().equals(before.get(each.getKey())));
    return changed;
  }

  private static String joined(Collection<String> names) {
    var shown = names.stream().limit(NAMES_SHOWN).collect(Collectors.joining(", "));
    return names.size() > NAMES_SHOWN
        ? "%s and %d more".formatted(shown, names.size() - NAMES_SHOWN)
        : shown;
  }

  /// The services that use the variables, and the secrets and configs that change.
  public StackSpecs specs() {
    return new StackSpecs(project.stack(), new TreeMap<>(), secrets, configs, services, List.of());
  }

  /// The secrets and configs whose whole data is one of the new values. The user has chosen that
  /// data, so it replaces what an earlier command has set.
  public List<String> givenFiles() {
    var given =
        set.values().stream()
            .map(it -> Base64.getEncoder().encodeToString(it.getBytes(UTF_8)))
            .toList();
    return Stream.concat(secrets.entrySet().stream(), configs.entrySet().stream())
        .filter(file -> given.contains(file.getValue().get("Data").text()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /// The services whose images have new names, and no digests yet.
  public Set<String> newImages() {
    return newImages;
  }

  public ProjectChange change() {
    return new ProjectChange(
        Optional.of(project.variables().version()),
        project.versions(),
        set,
        removed,
        sources,
        new TreeMap<>());
  }

  /// What is not applied, and why; for people.
  public List<String> notes() {
    return List.copyOf(notes);
  }

  /// The request for a change that names no new image.
  public StackWrite write() {
    return new StackWrite(specs()).with(change());
  }
}
