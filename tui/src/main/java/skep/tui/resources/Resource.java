package skep.tui.resources;

import java.util.List;
import java.util.Optional;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.StoredFile;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;

/// What the dashboard knows about one kind of row. An implementation has no state. Its static
/// methods make the tables of that kind, which the views name.
public interface Resource {
  /// Returns the resource of the row's kind.
  static Resource of(Ref ref) {
    return switch (ref.kind()) {
      case NODE -> new NodeResource();
      case SERVICE -> new ServiceResource();
      case TASK -> new TaskResource();
      case STACK -> new ProjectResource();
      case VOLUME -> new VolumeResource();
      case OLD_COPY -> new OldCopyResource();
      case NETWORK -> new SwarmNetworkResource();
      case SECRET, CONFIG -> new StoredFileResource();
      case MANAGER -> new ManagerResource();
      case PORT -> new PortResource();
      case ROUTE -> new RouteResource();
      case CERTIFICATE -> new CertificateResource();
      case IMAGE -> new ImageResource();
      case EVENT -> new EventResource();
      case CHANGE -> new ChangeResource();
      case REVISION -> new ReleaseResource();
      case SWARM, MOMENT, CONTEXT, VIEW, SEARCH, LINE -> new Resource() {};
    };
  }

  /// Returns the [#subject] of a row of any kind.
  static Optional<Ref> subjectOf(DashRows rows, Ref row) {
    return of(row).subject(rows, row);
  }

  /// Returns the [#name] of a row of any kind.
  static String nameOf(DashRows rows, Ref row) {
    return of(row).name(rows, row);
  }

  /// Returns the service that a row is or belongs to.
  static Optional<Ref> serviceOf(DashRows rows, Ref row) {
    return subjectOf(rows, row).filter(it -> it.kind() == Ref.Kind.SERVICE);
  }

  /// Returns the object's name in headings, or nothing if the object is gone.
  default Optional<String> title(DashRows rows, Ref ref) {
    return Optional.of(ref.id());
  }

  /// Returns the name by which a command finds the object.
  default String name(DashRows rows, Ref ref) {
    return rows.object(ref).map(ClusterObject::name).orElse(ref.id());
  }

  /// Returns the object whose menu the row has, such as a task's service.
  default Optional<Ref> subject(DashRows rows, Ref ref) {
    return menu().isEmpty() ? Optional.empty() : Optional.of(ref);
  }

  /// Returns the object that the inspecting keys show, such as a manager's node.
  default Ref inspected(DashRows rows, Ref ref) {
    return ref;
  }

  /// Returns what Enter does on the row, which by default is to describe it.
  default Optional<NextStep> open(DashRows rows, Ref ref) {
    return keys().contains(Inspect.DESCRIBE)
        ? Optional.of(ResourcePage.DESCRIBE.of(ref))
        : Optional.empty();
  }

  /// Lists which of the keys for describe, shell and why work on this kind. A row has logs if its
  /// [#subject] is a service or a project.
  default List<Inspect> keys() {
    return List.of();
  }

  /// Lists the actions of the menu. Their letters are released, and keep their meaning.
  default List<MenuAction> menu() {
    return List.of();
  }

  /// Writes the object's description, or nothing if the object is gone.
  default void describe(DashRows rows, Ref ref, Describe text) {
    text.line("There is no more to say about this row.");
  }

  /// Writes the known reasons for which the object is not as it should be.
  default void why(DashRows rows, Ref ref, Describe text) {}

  /// Returns the words of the command whose output replaces [#why], if there is such a command.
  default List<String> whyCommand(DashRows rows, Ref ref) {
    return serviceOf(rows, ref)
        .flatMap(service -> of(service).title(rows, service))
        .map(name -> List.of("service", "why", name))
        .orElse(List.of());
  }

  /// Returns the object as the API has it, or its description if the API has no such object.
  default List<String> yaml(DashRows rows, Ref ref) {
    return rows.object(ref)
        .map(object -> object instanceof StoredFile file ? file.withoutData() : object)
        .map(ModelJson::write)
        .map(Describe::yaml)
        .orElseGet(() -> Describe.of(rows, ref));
  }
}
