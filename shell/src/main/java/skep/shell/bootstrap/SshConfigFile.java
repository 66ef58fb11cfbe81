package skep.shell.bootstrap;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import skep.base.AtomicFile;
import skep.bootstrap.inventory.Inventory;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.context.ContextCommands;
import skep.shell.context.Contexts;

/// The `--ssh-config` of a swarm. The context has it; a file beside the saved inventory has it too,
/// because there is no context until the first run succeeds, and none after `reset`.
final class SshConfigFile {
  private SshConfigFile() {}

  /// The path from the command line, else the remembered one; empty: none.
  static String of(CommandContext context, Arguments arguments, Inventory inventory) {
    if (arguments.has("--ssh-config")) {
      return ContextCommands.sshConfig(arguments);
    }
    var swarms = KnownSwarms.of(context);
    var places = UserDirectories.of(context.console().environment());
    boolean isNamed = arguments.has("--swarm") || arguments.has("--file");
    boolean isSaved = swarms.sharesHostWithSaved(inventory);
    var cluster =
        isNamed || isSaved ? inventory.cluster() : swarms.nameInUse().orElse(inventory.cluster());
    try {
      var saved = new Contexts(places).read(cluster);
      if (saved.isPresent()) {
        return saved.get().managers().stream().map(Contexts.Way::config).findFirst().orElse("");
      }
      var file = file(places, cluster);
      return isSaved && Files.exists(file) ? Files.readString(file) : "";
    } catch (IOException e) {
      throw UserError.unreadable("contexts", e, "see " + places.config());
    }
  }

  static void save(UserDirectories places, String cluster, String path) throws IOException {
    if (path.isEmpty()) {
      Files.deleteIfExists(file(places, cluster));
    } else {
      AtomicFile.atTargetOf(file(places, cluster)).permissionsByUmask().write(path);
    }
  }

  private static Path file(UserDirectories places, String cluster) {
    return places.config().resolve(cluster + ".ssh-config");
  }
}
