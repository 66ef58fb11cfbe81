package skep.shell.logs;

import java.util.List;
import skep.client.ApiException;
import skep.common.ServicesApi;
import skep.protocol.SavedLogs;
import skep.shell.command.CommandContext;

/// Asks the leader which logs the nodes have saved.
public final class SavedLogClient {
  private SavedLogClient() {}

  /// Empty if the leader refuses.
  public static List<SavedLogs> of(CommandContext context, String name) {
    try {
      return name.matches("\\w[\\w.-]*")
          ? context.get(ServicesApi.savedLogs(List.of(name)))
          : List.of();
    } catch (ApiException _) {
      return List.of();
    }
  }

  /// Whether a node that answers has logs of a service, stack or task with this name.
  public static boolean has(CommandContext context, String name) {
    return of(context, name).stream().anyMatch(row -> row.error().isEmpty());
  }
}
