package skep.tui.model;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import skep.health.SwarmHealth;
import skep.tui.lists.AppTable;
import skep.tui.lists.AppTable.AppRow;
import skep.tui.lists.ContextTable;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched.Request;
import skep.tui.lists.JobTable;
import skep.tui.lists.OperationTable;
import skep.tui.lists.Ref;
import skep.tui.resources.ChangeResource;
import skep.tui.resources.ImageResource;
import skep.tui.resources.ManagerResource;
import skep.tui.resources.OldCopyResource;
import skep.tui.resources.PortResource;
import skep.tui.resources.ProjectResource;
import skep.tui.resources.ReleaseResource;
import skep.tui.resources.RouteResource;
import skep.tui.resources.ServiceResource;
import skep.tui.resources.StoredFileResource;
import skep.tui.resources.SwarmNetworkResource;
import skep.tui.resources.TaskResource;
import skep.tui.resources.VolumeResource;

/// The registry of views. A new list is one row: its title, the words that open it after `:`, and
/// its table. Navigation, filtering, sorting, drawing and the list of views follow from the row.
@SuppressWarnings("ImmutableEnumChecker") // the lists are unmodifiable, and panes have no state
public enum View {
  OVERVIEW("overview", "ov overview", Pane.TROUBLES, Pane.APPS, Pane.BRIEF_NODES, Pane.TIMELINE),
  NODES("nodes", "no node nodes", Pane.NODES),
  SERVICES("services", "svc service services", Pane.SERVICES),
  TASKS("tasks", "ta task tasks ps", Pane.tasks((health, _) -> health.tasks())),
  INGRESS(
      "ingress",
      "in ingress ports",
      Pane.of("Published ports", PortResource::ports),
      Pane.of("HTTP routes", RouteResource::routes)),
  EVENTS("events", "ev events", Pane.EVENTS),
  MANAGERS("managers", "raft managers", Pane.of("Managers", ManagerResource::of)),
  OPERATIONS("operations", "ops operations", Pane.of("Operations", OperationTable::of)),
  MAP("node map", "map", Pane.MAP),
  NETWORKS("networks", "net network networks", Pane.of("Networks", SwarmNetworkResource::networks)),
  STACKS(
      "projects",
      "projects stack stacks",
      Pane.of("Projects", ProjectResource::of)
          .inThePast((rows, _) -> AppTable.of(rows, AppRow::isProject))),
  ROUTES("routes", "route routes", Pane.of("HTTP routes", RouteResource::routes)),
  VOLUMES("volumes", "vol volume volumes", Pane.of("Volumes", VolumeResource::of)),
  OLD_COPIES("old copies", "old old-copies", Pane.of("Old copies", OldCopyResource::of)),
  SECRETS(
      "secrets",
      "sec secret secrets",
      Pane.of("Secrets", StoredFileResource::secrets).fetching(_ -> new Request.FileUsers())),
  CONFIGS(
      "configs",
      "cfg config configs",
      Pane.of("Configs", StoredFileResource::configs).fetching(_ -> new Request.FileUsers())),
  /// Earlier releases open the operations with `:jobs`, so they are here too.
  JOBS(
      "jobs", "job jobs", Pane.of("Jobs", JobTable::of), Pane.of("Operations", OperationTable::of)),
  IMAGES(
      "images",
      "img image images",
      Pane.of("Images", ImageResource::of).fetching(_ -> new Request.Images())),
  HISTORY(
      "history",
      "history changes",
      Pane.of("History", ChangeResource::of)
          .fetching(Request.Changes::new)
          .inThePast(Pane::timeline)),
  CONTEXTS(
      "contexts",
      "ctx contexts use",
      Pane.of("Contexts", ContextTable::of).fetching(_ -> new Request.Contexts())),
  PLOTS("plots", "plots", Pane.PLOTS),
  VIEWS("views", "views", Pane.of("Views", _ -> ViewTable.of()).alsoInThePast()),

  // Pages of one object, which have no words: they are opened from a list.
  NODE(
      "node",
      "",
      Pane.tasks(SwarmHealth::tasksOnNode)
          .fetching(id -> new Request.Rehearse(List.of(id), false))),
  SERVICE(
      "service",
      "",
      Pane.tasks(SwarmHealth::tasksOfService),
      Pane.about("Last changes", ChangeResource::ofService)
          .fetching(Request.Changes::new)
          .inThePast(Pane::timeline)),
  /// A service's tasks while it is updated: before and after, side by side.
  ROLLOUT(
      "rollout",
      "",
      Pane.about("Before the update", (rows, ref) -> TaskResource.ofRollout(rows, ref, true)),
      Pane.about("Now", (rows, ref) -> TaskResource.ofRollout(rows, ref, false))),
  NETWORK(
      "network",
      "",
      Pane.about(
          "Services, as they are found by name", DashRows::network, SwarmNetworkResource::services),
      Pane.about("Tasks and their addresses", DashRows::network, SwarmNetworkResource::tasks)),
  STACK(
      "project",
      "",
      Pane.about(
              "Services", (rows, ref) -> ServiceResource.of(rows, rows.servicesOfStack(ref.id())))
          .inThePast(
              (rows, place) -> AppTable.ofStack(rows, place.about().map(Ref::id).orElse(""))),
      Pane.about("Releases", ReleaseResource::of).fetching(Request.Revisions::new)),
  PORT(
      "port",
      "",
      Pane.about("Tasks behind it", DashRows::port, PortResource::backends),
      Pane.about("Nodes", DashRows::port, PortResource::onNodes)),
  EVENTS_OF("events", "", Pane.EVENTS_OF),
  DESCRIBE("describe", "", Pane.TEXT),
  YAML("yaml", "", Pane.TEXT),
  WHY("why", "", Pane.TEXT),
  /// What a command printed.
  OUTPUT("output", "", Pane.TEXT),
  /// What an endless command prints. Its subject is the command line.
  STREAM("live", "", Pane.TEXT),
  /// The names of a project's variables.
  VARIABLES("variables", "", Pane.TEXT),
  LOGS("logs", "", Pane.LOGS),
  /// One whole line of a log.
  LINE("line", "", Pane.TEXT);

  private final String title;
  private final List<String> words;
  private final List<Pane> panes;

  View(String title, String words, Pane... panes) {
    this.title = title;
    this.words = words.isEmpty() ? List.of() : List.of(words.split(" "));
    this.panes = List.of(panes);
  }

  public String title() {
    return title;
  }

  /// Returns the words that open the view after `:`; none if only another view opens it.
  public List<String> words() {
    return words;
  }

  public List<Pane> panes() {
    return panes;
  }

  /// Returns the view that the word opens.
  public static Optional<View> named(String word) {
    return Arrays.stream(values()).filter(view -> view.words.contains(word)).findFirst();
  }
}
