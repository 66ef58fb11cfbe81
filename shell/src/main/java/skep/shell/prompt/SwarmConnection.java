package skep.shell.prompt;

import java.util.Optional;
import java.util.SequencedMap;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.model.User.UserRole;
import skep.shell.kit.Console;
import skep.shell.line.Names;
import skep.watch.SwarmWatch;

/// A swarm as the prompt reaches it.
///
/// @param name what it is called here
/// @param isLocal whether its daemon is this machine's
/// @param isMember whether this machine is in a swarm, as its files tell; its daemon may be off
/// @param client connects when it is used, and again when that has broken
public record SwarmConnection(String name, boolean isLocal, boolean isMember, ApiClient client) {

  /// Asks its first question, which connects.
  ///
  /// @return who answered; empty: nobody, or a daemon in no swarm
  public Optional<String> connect() {
    try {
      return Optional.of(SwarmWatch.status(client).source());
    } catch (ApiException | UnreachableException _) {
      // the prompt says so
      return Optional.empty();
    }
  }

  /// The swarms that an operator knows, and the one that lines are for.
  public interface Swarms {
    /// Sends messages about connections to `notes`, and asks for secrets there.
    void noteTo(Console notes);

    /// The one that lines are for now.
    SwarmConnection current();

    /// Tells the role of the user in a swarm, for the hints of its commands.
    default void noteRole(SwarmConnection swarm, UserRole role) {}

    /// Names of all, with where each is.
    SequencedMap<String, String> contexts();

    /// The project of the working directory.
    default Optional<String> project() {
      return Optional.empty();
    }

    /// These names, with the short ones of that project.
    default Names inProject(Names names) {
      return names;
    }
  }
}
