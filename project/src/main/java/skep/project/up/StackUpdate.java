package skep.project.up;

import java.util.List;
import skep.client.StackDocument.StackChanges;
import skep.compose.StackSpecs;
import skep.project.image.ImagePins;
import skep.project.image.ImagePins.Resolve;
import skep.project.kit.ProjectContext;
import skep.project.stack.StackWrite;

/// Deploys a stack by Swarm's rules: nothing is built, and no file is sent.
///
/// @param sendsLogins whether the specs get the user's registry logins
/// @param prunes whether to remove what is in no file
public record StackUpdate(Resolve resolve, boolean sendsLogins, boolean prunes, boolean isDry) {

  public StackChanges deploy(ProjectContext context, StackSpecs specs) {
    var pinned =
        new ImagePins(context, sendsLogins, "--resolve-image never").pinned(specs, resolve);
    return new StackWrite(pinned).pruning(prunes, List.of()).dry(isDry).send(context);
  }
}
