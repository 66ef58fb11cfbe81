package skep.tui.lists;

import skep.client.IngressPort;
import skep.health.EventLine;
import skep.health.NodeHealth;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;

/// Identifies the object of a row.
///
/// @param id unique among its kind; of a port `80/tcp`, of a route and a certificate its name, of
///   an event its number
public record Ref(Kind kind, String id) implements Comparable<Ref> {

  /// The kind of object.
  public enum Kind {
    NODE,
    SERVICE,
    TASK,
    PORT,
    NETWORK,
    STACK,
    VOLUME,
    /// The id of an old copy is `VOLUME/COPY-ID`.
    OLD_COPY,
    ROUTE,
    CERTIFICATE,
    MANAGER,
    EVENT,
    SECRET,
    CONFIG,
    /// Its id is the reference in a spec.
    IMAGE,
    /// An entry of the history.
    CHANGE,
    REVISION,
    /// A row of the time line.
    MOMENT,
    /// The swarm as a whole, for actions that need no row.
    SWARM,
    CONTEXT,
    /// A row of the list of views.
    VIEW,
    /// What all logs are searched for; its id is the pattern.
    SEARCH,
    LINE
  }

  public static final Ref SWARM = new Ref(Kind.SWARM, "");

  public static Ref node(String id) {
    return new Ref(Kind.NODE, id);
  }

  public static Ref service(String id) {
    return new Ref(Kind.SERVICE, id);
  }

  public static Ref task(String id) {
    return new Ref(Kind.TASK, id);
  }

  public static Ref volume(String name) {
    return new Ref(Kind.VOLUME, name);
  }

  public static Ref network(String id) {
    return new Ref(Kind.NETWORK, id);
  }

  /// @param name of the stack, which is its id
  public static Ref stack(String name) {
    return new Ref(Kind.STACK, name);
  }

  /// @param pattern that all logs are searched for
  public static Ref search(String pattern) {
    return new Ref(Kind.SEARCH, pattern);
  }

  public static Ref of(NodeHealth row) {
    return node(row.node().id());
  }

  public static Ref of(ServiceHealth row) {
    return service(row.service().id());
  }

  public static Ref of(TaskHealth row) {
    return task(row.task().id());
  }

  public static Ref of(IngressPort port) {
    return new Ref(Kind.PORT, port.publishedPort() + "/" + port.protocol());
  }

  /// Returns the object to which the event happened.
  public static Ref of(EventLine line) {
    return switch (line.kind()) {
      case "node" -> node(line.id());
      case "service" -> service(line.id());
      case "task" -> task(line.id());
      case "network" -> network(line.id());
      case "volume" -> volume(line.id());
      default -> new Ref(Kind.LINE, line.kind());
    };
  }

  /// Returns the text by which a [skep.tui.cells.ClickTarget] names the row.
  public String text() {
    return kind + " " + id;
  }

  @Override
  public int compareTo(Ref other) {
    int byKind = kind.compareTo(other.kind);
    return byKind != 0 ? byKind : id.compareTo(other.id);
  }
}
