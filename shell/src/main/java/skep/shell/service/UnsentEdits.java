package skep.shell.service;

import java.util.List;
import skep.client.ApiException;
import skep.common.UserError;
import skep.compose.ComposeFaults.ComposeException;
import skep.model.Service;
import skep.project.up.EditedFiles;
import skep.shell.command.CommandContext;
import skep.shell.names.CurrentProject;

/// Names the edited files that `skep restart` leaves here, when it runs in the project's directory.
final class UnsentEdits {
  private UnsentEdits() {}

  /// Makes no request for a service without copies of files, or outside a project.
  static void warn(CommandContext context, Service service) {
    var environment = context.environment();
    if (!EditedFiles.mayHaveCopies(service) || CurrentProject.name(environment).isEmpty()) {
      return;
    }
    try {
      var edits = EditedFiles.find(context, CurrentProject.options(environment), List.of(service));
      edits.ifPresent(EditedFiles::warnOfUnsent);
      edits
          .map(EditedFiles::paths)
          .filter(paths -> !paths.isEmpty())
          .ifPresent(paths ->
              context.warn(
                  "warning: %s does not get the changes in %s; `skep compose restart` or `skep up` sends them"
                      .formatted(service.name(), String.join(", ", paths))));
    } catch (ComposeException | UserError | ApiException _) {
      // The restart is under way, and needs none of this.
      context.warn(
          "note: a restart sends no edited files; `skep up --dry-run` shows why they could not be compared");
    }
  }
}
