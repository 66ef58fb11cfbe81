package skep.tui.resources;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.NaturalOrder;
import skep.health.ServiceHealth;
import skep.model.ClusterObject;
import skep.model.StoredFile;
import skep.model.VolumeBackup;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The secrets and configs: their columns, users and actions. Their data is never shown.
public final class StoredFileResource implements Resource {
  /// A service's use of a secret or config.
  ///
  /// @param isCurrent whether the service has the newest data
  record FileUse(String service, String path, boolean isCurrent) {}

  @Override
  public Optional<String> title(DashRows dashRows, Ref ref) {
    return dashRows.object(ref).map(ClusterObject::name);
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE);
  }

  @Override
  public List<MenuAction> menu() {
    return List.of(
        MenuAction.of('r', "remove", StoredFileResource::remove)
            .refusedBy(StoredFileResource::used));
  }

  public static Table<StoredFile> secrets(DashRows rows) {
    return of(rows, Ref.Kind.SECRET, rows.swarm().objects().secrets().values())
        .whenEmpty("no secrets; `skep secret create NAME FILE` stores one");
  }

  public static Table<StoredFile> configs(DashRows rows) {
    return of(rows, Ref.Kind.CONFIG, rows.swarm().objects().configs().values())
        .whenEmpty("no configs; `skep config create NAME FILE` stores one");
  }

  private static Optional<StoredFile> find(DashRows rows, Ref ref) {
    return rows.object(ref).filter(StoredFile.class::isInstance).map(StoredFile.class::cast);
  }

  /// The secrets and configs that a service's containers get.
  private static List<StoredFile.FileReference> filesOf(ServiceHealth service) {
    var container = service.service().spec().taskTemplate().containerSpec();
    var files = new ArrayList<StoredFile.FileReference>(container.secrets());
    files.addAll(container.configs());
    return files;
  }

  /// The services, error pages and backups that use the file.
  private static List<String> users(DashRows rows, StoredFile file) {
    var services =
        uses(rows, file).stream()
            .map(use -> use.service() + (use.isCurrent() ? "" : " (earlier version)"));
    return Stream.concat(services, otherUsers(rows, file)).distinct().toList();
  }

  /// Whether the managers have reported the users that are not services.
  private static boolean knowsAllUsers(DashRows rows) {
    return fetched(rows).gap().isEmpty();
  }

  /// Without the services' containers, which [#uses] knows sooner and in more detail.
  private static Stream<String> otherUsers(DashRows rows, StoredFile file) {
    return fetched(rows).fileUsers().stream()
        .filter(user -> user.fileId().equals(file.id()) && !user.kind().equals("service"))
        .map(user ->
            switch (user.kind()) {
              case "page" -> "an error page of " + user.name();
              case "backup" ->
                  "the backups of "
                      + (user.name().equals(VolumeBackup.OF_SWARM) ? "the swarm" : user.name());
              default -> user.kind() + " " + user.name();
            });
  }

  private static Fetched fetched(DashRows rows) {
    return rows.fetched().to(new Fetched.Request.FileUsers());
  }

  private static List<FileUse> uses(DashRows rows, StoredFile file) {
    var uses = new ArrayList<FileUse>();
    for (var service : rows.services()) {
      for (var used : filesOf(service)) {
        if (used.id().equals(file.id())) {
          uses.add(
              new FileUse(service.name(), used.path(), used.dataId().equals(file.versionId())));
        }
      }
    }
    return uses;
  }

  private static Table<StoredFile> of(
      DashRows rows, Ref.Kind kind, Collection<? extends StoredFile> files) {
    List<Column<StoredFile>> columns =
        List.of(
            Column.text("NAME", 8, 0, file -> Cell.of(file.name())),
            Column.text("STACK", 6, 2, file -> Cell.dim(file.stack())),
            Column.text(
                    "CHANGED", 7, 1, (StoredFile file) -> Cell.dim(rows.since(file.updatedAt())))
                .sortedBy(Comparator.comparing(StoredFile::updatedAt).reversed()),
            Column.wide("USED BY", 12, 0, file -> usedBy(rows, file)));
    var sorted = new ArrayList<StoredFile>(files);
    sorted.sort(Comparator.comparing(StoredFile::name, NaturalOrder.ORDER));
    return Table.of(columns, sorted, file -> new Ref(kind, file.id())).labelled(StoredFile::labels);
  }

  private static Cell usedBy(DashRows rows, StoredFile file) {
    var users = users(rows, file);
    if (users.isEmpty()) {
      return Cell.dim(knowsAllUsers(rows) ? "unused" : "no service");
    }
    return Cell.of(String.join(", ", users));
  }

  @Override
  public void describe(DashRows dashRows, Ref ref, Describe text) {
    find(dashRows, ref).ifPresent(it -> describe(dashRows, it, text));
  }

  private static void describe(DashRows dashRows, StoredFile file, Describe text) {
    text.add("Name", file.name());
    text.add("ID", file.id());
    text.add("Changed", dashRows.age(file.updatedAt()) + " ago");
    text.labels("Labels", file.labels());
    for (var use : uses(dashRows, file)) {
      text.add(
          "Used by",
          "%s as %s%s"
              .formatted(use.service(), use.path(), use.isCurrent() ? "" : ", an earlier version"));
    }
    otherUsers(dashRows, file).forEach(user -> text.add("Used by", user));
  }

  private static ProposedAction remove(Selection chosen) {
    var noun = chosen.first().kind() == Ref.Kind.SECRET ? "secret" : "config";
    return chosen.removal(
        List.of(
            knowsAllUsers(chosen.dashRows())
                ? "nothing uses it now"
                : "no service has it now; the swarm refuses if a backup or an error page needs it",
            "its data is deleted, unless a service can be rolled back to it"),
        List.of(noun + " rm " + chosen.list()));
  }

  private static String used(Selection chosen) {
    return chosen.targets().stream()
        .flatMap(ref -> find(chosen.dashRows(), ref).stream())
        .flatMap(file -> users(chosen.dashRows(), file).stream())
        .findFirst()
        .map(name -> "in use by " + name)
        .orElse("");
  }
}
