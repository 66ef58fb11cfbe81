package skep.shell.prompt;

import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.IntSupplier;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.ManagersApi;
import skep.model.User.UserRole;
import skep.shell.context.ConnectionConsole;
import skep.shell.line.Names;
import skep.shell.terminal.Console;

/// A swarm as the prompt reaches it.
///
/// @param name what it is called here
/// @param client connects when it is used, and again when that has broken
/// @param switches how often the user has moved on to another swarm behind the same client
public record SwarmConnection(String name, Site site, ApiClient client, int switches) {

  /// Where the daemon is, and what the files of this machine say about it. It may be off.
  public enum Site {
    DISTANT,
    /// This machine was never set up as a node.
    FRESH,
    /// This machine has a daemon, and is in no swarm.
    INSTALLED,
    MEMBER
  }

  public boolean isLocal() {
    return site != Site.DISTANT;
  }

  /// Asks its first question, which connects.
  ///
  /// @return who answered; empty: nobody, or a daemon in no swarm
  public Optional<String> connect() {
    try {
      return Optional.of(ManagersApi.status().from(client).source());
    } catch (ApiException | UnreachableException _) {
      // the prompt says so
      return Optional.empty();
    }
  }

  /// The swarms that an operator knows, and the one that lines are for.
  public interface Swarms {
    /// Sends messages about connections to `notes`, and asks for secrets there, until the result is
    /// closed.
    ConnectionConsole.Redirection noteTo(Console notes);

    /// The one that lines are for now.
    SwarmConnection current();

    /// Runs a line. If that has switched to a distant swarm, connects while the user can still be
    /// asked for a password.
    default int connectingAfter(IntSupplier line) {
      var before = current().client();
      int exit = line.getAsInt();
      var after = current();
      if (exit == 0 && !after.isLocal() && !after.client().equals(before)) {
        var _ = after.connect();
      }
      return exit;
    }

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
