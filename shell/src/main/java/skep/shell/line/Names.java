package skep.shell.line;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.function.Supplier;
import skep.model.User;
import skep.protocol.UserRequests;

/// Names that exist now, each with what a person should know of it, by kind.
///
/// @param source makes the names and descriptions of one kind, in the order to offer them; called
///   only for kinds that can stand at the cursor
/// @param project tells the stack whose objects have short names; called only where one may stand
/// @param user is offered only what their role and grants allow
/// @param stored reads a project's variables or releases; called only where one may stand
public record Names(
    Function<Kind, SequencedMap<String, String>> source,
    Supplier<Optional<String>> project,
    User user,
    Function<StoredNameList, SequencedMap<String, String>> stored) {
  public static final Names NONE = new Names(Map.of());

  public Names(Function<Kind, SequencedMap<String, String>> source) {
    this(source, Optional::empty, UserRequests.OPERATOR, _ -> new LinkedHashMap<>());
  }

  public Names(Map<Kind, SequencedMap<String, String>> byKind) {
    this(kind -> byKind.getOrDefault(kind, new LinkedHashMap<>()));
  }

  /// Kind of a name.
  public enum Kind {
    NODE("nodes"),
    SERVICE("services"),
    NETWORK("networks"),
    STACK("stacks"),
    VOLUME("volumes"),
    SECRET("secrets"),
    CONFIG("configs"),
    TASK("tasks"),
    /// Host names, perhaps with a path, that services answer.
    ROUTE("routes"),
    /// Published ports.
    PORT("ports"),
    CONTEXT("contexts"),
    USER("users"),
    /// Keys of labels of nodes.
    NODE_LABEL("labels"),
    /// Keys of labels of services.
    SERVICE_LABEL("labels");

    private final String group;

    Kind(String group) {
      this.group = group;
    }

    String group() {
      return group;
    }
  }

  public Names withProject(Supplier<Optional<String>> stack) {
    return new Names(source, stack, user, stored);
  }

  public Names withUser(User caller) {
    return new Names(source, project, caller, stored);
  }

  public Names withStored(Function<StoredNameList, SequencedMap<String, String>> reader) {
    return new Names(source, project, user, reader);
  }

  public SequencedMap<String, String> of(Kind kind) {
    return source.apply(kind);
  }
}
