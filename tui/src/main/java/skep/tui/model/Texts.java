package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.model.ClusterObject;
import skep.tui.keys.Action;
import skep.tui.lists.Describe;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.model.LogBook.LogEntry;
import skep.view.ServiceHealth;

/// Contents of text views.
public final class Texts {
  private Texts() {}

  /// The lines of the view that is shown.
  public static List<String> lines(DashModel model) {
    var here = model.here();
    return switch (here.view()) {
      case DESCRIBE -> here.about().map(ref -> Describe.of(model.sight(), ref)).orElse(List.of());
      case YAML -> here.about().map(ref -> Describe.yaml(model.sight(), ref)).orElse(List.of());
      case WHY ->
          here.text().lines().isEmpty()
              ? here.about().map(ref -> Describe.why(model.sight(), ref)).orElse(List.of())
              : here.text().lines();
      case OUTPUT -> here.text().lines();
      case VARIABLES -> variables(model);
      case LOGS -> model.logs().entries().stream().map(LogEntry::line).toList();
      default -> List.of();
    };
  }

  private static List<String> variables(DashModel model) {
    var lines = new ArrayList<String>();
    model.here().request().map(model.fetched()::to).map(Fetched::printed).ifPresent(lines::addAll);
    lines.add("");
    lines.add(
        "Values are not shown. The key %s sets or removes a variable."
            .formatted(model.keys().key(Action.Do.ACTIONS)));
    return lines;
  }

  /// A name for a file with them.
  static String fileName(DashModel model) {
    var here = model.here();
    var name = here.about().map(ref -> nameOf(model, ref)).orElse(here.text().title());
    return "skep-" + (here.view().title() + "-" + name).replaceAll("[^A-Za-z0-9.]+", "-") + ".txt";
  }

  /// What a place is of, for its crumb; empty when it is gone.
  public static String nameOf(DashModel model, Ref ref) {
    var swarm = model.held().orElse(model.swarm()).objects();
    Optional<String> name =
        switch (ref.kind()) {
          case NODE -> Optional.of(swarm.nodeName(ref.id()));
          case SERVICE -> swarm.service(ref.id()).map(service -> service.spec().name());
          case TASK -> swarm.task(ref.id()).map(swarm::taskName);
          case NETWORK, SECRET, CONFIG ->
              swarm.object(ref.kind().name(), ref.id()).map(ClusterObject::name);
          case IMAGE -> Optional.of(ServiceHealth.image(ref.id()));
          case CHANGE -> Optional.of("change");
          case REVISION -> Optional.of("release " + ref.id());
          case SEARCH -> Optional.of("of all tasks: " + ref.id());
          default -> Optional.of(ref.id());
        };
    return name.orElse(model.time().isPast() ? ref.id() : "gone");
  }
}
