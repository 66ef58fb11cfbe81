package skep.core.requests;

import static java.util.stream.Collectors.joining;
import static skep.core.requests.ControlException.invalid;
import static skep.model.StoredFile.FileReference.NEWEST;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.core.orchestrator.FileVersionReaper;
import skep.core.requests.ControlException.Kind;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.DataRotation;
import skep.model.Limits;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.StoredFile;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.ConfigReference;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.FileVersion;
import skep.model.StoredFile.Secret;
import skep.model.StoredFile.SecretReference;
import skep.model.VolumeBackup;
import skep.spec.template.TaskTemplate;
import skep.spec.template.Template.TemplateException;

/// Validates secrets and configs before they are stored, with swarmkit's texts.
record FileRules(ClusterState state, ObjectKind<? extends StoredFile> kind) {
  private static final Pattern NAME =
      Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_.-]{0,62}[a-zA-Z0-9])?");

  private static final int SECRET_BYTES = 512_000;
  private static final int CONFIG_BYTES = 1_024_000;

  /// @throws ControlException with the reason, which never contains the data
  StoredFile created(String id, Instant now, FileSpec spec) {
    check(spec);
    boolean isTaken =
        state.all(kind).values().stream()
            .anyMatch(file -> file.name().equalsIgnoreCase(spec.name()));
    if (isTaken) {
      throw ControlException.rpc(
          Kind.EXISTS, "%s %s already exists".formatted(kind.word(), spec.name()));
    }
    requireRoom(spec, List.of());
    return kind.equals(Secret.KIND) ? new Secret(id, now, spec) : new Config(id, now, spec);
  }

  /// The changes that store new data and labels under the same name. Services keep the data that
  /// they have until they are updated.
  ///
  /// @param ids new object ids
  /// @throws ControlException with the reason, which never contains the data
  List<StoreAction> updated(
      StoredFile before,
      Instant now,
      FileSpec spec,
      Optional<DataRotation> rotation,
      Supplier<String> ids) {
    check(spec);
    if (!before.name().equals(spec.name())) {
      throw invalid("renaming a %s is not supported".formatted(kind.word()));
    }
    if (spec.equals(before.spec())) {
      return List.of();
    }
    var noted = before.withRotation(rotation);
    if (spec.isSameData(before.spec())) {
      return List.of(new StoreAction.Put(noted.withSpec(spec, before.versionId(), now)));
    }
    // Services that were rolled back to this data, or never left it, are up to date again.
    var known = versions(before).filter(version -> version.spec().isSameData(spec)).findFirst();
    var actions = new ArrayList<StoreAction>();
    var earlier = earlierData(before, now);
    earlier.ifPresent(actions::add);
    var gone = new ArrayList<ClusterObject>(known.stream().toList());
    if (earlier.isEmpty()) {
      gone.add(before);
    }
    requireRoom(spec, gone);
    var versionId = known.map(FileVersion::id).orElseGet(ids);
    actions.add(new StoreAction.Put(noted.withSpec(spec, versionId, now)));
    // An entry of the log may end after any action, so data has its new place first.
    known.ifPresent(version -> actions.add(new StoreAction.Remove(FileVersion.KIND, version.id())));
    return List.copyOf(actions);
  }

  private Stream<FileVersion> versions(StoredFile file) {
    return state.all(FileVersion.KIND).values().stream()
        .filter(version -> version.fileId().equals(file.id()));
  }

  /// Keeps the data of `file`, which is about to be replaced or removed, if something needs it.
  private Optional<StoreAction> earlierData(StoredFile file, Instant now) {
    return FileVersionReaper.unneeded(state, List.of(file.versionId())).isEmpty()
        ? Optional.of(
            new StoreAction.Put(
                new FileVersion(file.versionId(), Version.NONE, now, file.id(), file.spec())))
        : Optional.empty();
  }

  /// The changes that remove a secret or config. Its data is kept while a service can be rolled
  /// back to it.
  ///
  /// @throws ControlException when it has a [FileUser]
  List<StoreAction> removed(StoredFile file, Instant now) {
    var all = FileUser.all(state).getOrDefault(file.id(), List.of());
    var users =
        all.stream()
            .filter(user -> user.kind() != FileUser.UserKind.BACKUP)
            .map(FileUser::name)
            .distinct()
            .toList();
    if (!users.isEmpty()) {
      throw invalid(
          "%s '%s' is in use by the following service%s: %s"
              .formatted(
                  kind.word(),
                  file.name(),
                  users.size() == 1 ? "" : "s",
                  String.join(", ", users)));
    }
    if (!all.isEmpty()) {
      var volume = all.getFirst().name();
      throw ControlException.invalid(
          "secret '%s' is in use by the backups of %s"
              .formatted(
                  file.name(),
                  volume.equals(VolumeBackup.OF_SWARM) ? "the swarm" : "volume " + volume));
    }
    var actions = new ArrayList<StoreAction>();
    earlierData(file, now).ifPresent(actions::add);
    actions.add(new StoreAction.Remove(file.kind(), file.id()));
    return actions;
  }

  /// The service with the ids, names and versions of its secrets and configs. A reference needs an
  /// id or a name.
  ///
  /// @param choice chooses the version that a service gets
  /// @throws ControlException when one is missing or cannot be had
  static ServiceSpec referenced(ClusterState state, ServiceSpec spec, VersionChoice choice) {
    var container = spec.taskTemplate().containerSpec();
    if (container.files().isEmpty()) {
      return spec;
    }
    var secrets =
        new FileRules(state, Secret.KIND)
            .found(
                container.secrets(),
                (use, file) ->
                    new SecretReference(
                        use.file(), file.id(), file.name(), version(state, choice, use, file)));
    var configs =
        new FileRules(state, Config.KIND)
            .found(
                container.configs(),
                (use, file) ->
                    new ConfigReference(
                        use.file(), file.id(), file.name(), version(state, choice, use, file)));
    return spec.withTaskTemplate(
        spec.taskTemplate().withContainerSpec(container.withSecrets(secrets).withConfigs(configs)));
  }

  /// Chooses the version of a secret or config for a service.
  @FunctionalInterface
  interface VersionChoice {
    /// What a new service gets unless it asks for a version: the newest data.
    VersionChoice CREATED = (use, _) -> use.versionId().isEmpty() ? NEWEST : use.versionId();

    /// For a spec that was stored before, as in a rollback.
    VersionChoice UNCHANGED = (use, _) -> use.dataId();

    /// @return a version id, or {@link FileReference#NEWEST}
    String of(FileReference use, StoredFile file);

    /// What an updated service gets unless it asks for a version: the newest data of its own
    /// stack's files, so that a deployment takes effect, and the data that it has of all others, so
    /// that no update replaces tasks for somebody else's file.
    static VersionChoice updated(ServiceSpec before) {
      var stack = before.labels().getOrDefault(ClusterObject.STACK_LABEL, "");
      return (use, file) -> {
        boolean isOwn =
            !stack.isEmpty() && stack.equals(file.labels().get(ClusterObject.STACK_LABEL));
        return use.versionId().isEmpty() && !isOwn
            ? before.taskTemplate().containerSpec().files().stream()
                .filter(known -> known.id().equals(file.id()))
                .map(FileReference::dataId)
                .findFirst()
                .orElse(NEWEST)
            : CREATED.of(use, file);
      };
    }
  }

  private static String version(
      ClusterState state, VersionChoice choice, FileReference use, StoredFile file) {
    var chosen = choice.of(use, file);
    if (chosen.equals(NEWEST) || chosen.equals(file.versionId())) {
      return file.versionId();
    }
    if (state
        .object(FileVersion.KIND, chosen)
        .filter(v -> v.fileId().equals(file.id()))
        .isEmpty()) {
      throw invalid(
              "%s %s has no data of version %s any more"
                  .formatted(file.kind().word(), file.name(), Limits.shortened(chosen)))
          .withHint("leave SkepVersionID out for the newest");
    }
    return chosen;
  }

  private <T extends FileReference> List<T> found(
      List<T> uses, BiFunction<T, StoredFile, T> complete) {
    var found = new ArrayList<T>();
    var missing = new ArrayList<String>();
    var targets = new TreeMap<String, String>();
    for (var use : uses) {
      var file = find(use);
      if (file.isEmpty() && isKeptForRollback(use)) {
        found.add(use);
        continue;
      }
      if (file.isEmpty()) {
        missing.add(use.name().isEmpty() ? use.id() : use.name());
        continue;
      }
      checkTarget(use, file.get());
      found.add(complete.apply(use, file.get()));
      var other = targets.put(use.path(), file.get().name());
      if (other != null) {
        throw invalid(
            "%s references '%s' and '%s' have a conflicting target: '%s'"
                .formatted(kind.word(), other, file.get().name(), use.file().name()));
      }
    }
    if (!missing.isEmpty()) {
      throw invalid(
              "%s%s not found: %s"
                  .formatted(
                      kind.word(), missing.size() == 1 ? "" : "s", String.join(", ", missing)))
          .withHint("see `skep %s ls`".formatted(kind.word()));
    }
    return found;
  }

  private Optional<? extends StoredFile> find(FileReference use) {
    var id = use.id().isEmpty() ? state.ids(kind).getOrDefault(use.name(), "") : use.id();
    return state
        .object(kind, id)
        .filter(file -> use.name().isEmpty() || use.name().equals(file.name()));
  }

  /// The secret or config was removed, but not the data that this reference means.
  private boolean isKeptForRollback(FileReference use) {
    return state
        .object(FileVersion.KIND, use.dataId())
        .filter(version -> version.fileId().equals(use.id()))
        .isPresent();
  }

  private void checkTarget(FileReference use, StoredFile file) {
    var target = use.file();
    if (target.name().isEmpty()) {
      throw invalid(
          "malformed file %s reference, invalid target file name provided".formatted(kind.word()));
    }
    for (var id : List.of(target.uid(), target.gid())) {
      if (!id.matches("[0-9]{0,9}")) {
        throw invalid(
            "%s %s: uid and gid are numbers, not '%s'"
                .formatted(kind.word(), file.name(), Limits.shortened(id)));
      }
    }
    if ((target.mode() & ~0777) != 0) {
      throw invalid(
          "%s %s: mode 0%o is more than permissions (0777)"
              .formatted(kind.word(), file.name(), target.mode()));
    }
  }

  private void check(FileSpec spec) {
    if (spec.name().isEmpty()) {
      throw invalid("name must be provided");
    }
    if (!NAME.matcher(spec.name()).matches()) {
      throw invalid(
          "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character"
              + " must be [a-zA-Z0-9]");
    }
    if (spec.driver().isPresent()) {
      throw ControlException.rpc(
          Kind.UNIMPLEMENTED, "%s drivers are not supported by skep".formatted(kind.word()));
    }
    var templating = spec.templating().map(driver -> driver.name()).orElse("golang");
    if (!templating.equals("golang")) {
      throw invalid("unrecognized template driver '%s': golang is known".formatted(templating));
    }
    int size = size(spec);
    int max = kind.equals(Secret.KIND) ? SECRET_BYTES : CONFIG_BYTES;
    if (size == 0 || size >= max) {
      throw invalid(
          "%s data must be larger than 0 and less than %d bytes".formatted(kind.word(), max));
    }
    if (spec.templating().isPresent()) {
      try {
        TaskTemplate.check(kind.equals(Secret.KIND), spec);
      } catch (TemplateException e) {
        throw invalid(String.valueOf(e.getMessage()));
      }
    }
  }

  private static int size(FileSpec spec) {
    try {
      return spec.bytes().length;
    } catch (IllegalArgumentException _) {
      throw invalid("Data is not base64");
    }
  }

  /// Ids of data that only earlier revisions need. It has a limit of its own.
  private Set<String> onlyForRevisions() {
    var ids = new TreeSet<String>();
    state.all(ServiceRevision.KIND).values().stream()
        .flatMap(revision -> revision.spec().taskTemplate().containerSpec().files().stream())
        .forEach(use -> ids.add(use.dataId()));
    state.services().values().stream()
        .flatMap(Revisions::ownSpecs)
        .flatMap(spec -> spec.taskTemplate().containerSpec().files().stream())
        .forEach(use -> ids.remove(use.dataId()));
    return ids;
  }

  /// Limits the total size, because every manager has all secrets and configs in memory.
  ///
  /// @param gone objects that the same change removes or replaces
  private void requireRoom(FileSpec spec, List<? extends ClusterObject> gone) {
    var sizes = new TreeMap<String, Integer>();
    var forRevisions = onlyForRevisions();
    Stream.concat(
            Stream.<StoredFile>concat(
                    state.all(Secret.KIND).values().stream(),
                    state.all(Config.KIND).values().stream())
                .filter(file -> !gone.contains(file))
                .map(StoredFile::spec),
            state.all(FileVersion.KIND).values().stream()
                .filter(version -> !gone.contains(version) && !forRevisions.contains(version.id()))
                .map(FileVersion::spec))
        .forEach(kept -> sizes.merge(kept.name(), kept.data().length(), Integer::sum));
    long sum = sizes.values().stream().mapToLong(Integer::longValue).sum();
    if (sum + spec.data().length() <= Limits.FILES_BYTES_MAX) {
      return;
    }
    var largest =
        sizes.entrySet().stream()
            .sorted(Comparator.comparingInt(each -> -each.getValue()))
            .limit(3)
            .map(each -> "%s (%d kB)".formatted(each.getKey(), each.getValue() >> 10))
            .collect(joining(", "));
    throw ControlException.rpc(
        Kind.PRECONDITION,
        ("%s %s does not fit: the swarm's secrets and configs, with the data that services still"
                + " use, have %d kB of at most %d kB in base64; the largest: %s")
            .formatted(kind.word(), spec.name(), sum >> 10, Limits.FILES_BYTES_MAX >> 10, largest));
  }
}
