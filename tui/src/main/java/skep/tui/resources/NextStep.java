package skep.tui.resources;

import skep.tui.lists.Ref;

/// What follows when the user opens a row or chooses an action.
public sealed interface NextStep
    permits ProposedAction,
        NextStep.OpenPage,
        NextStep.OpenMenu,
        NextStep.OpenPrompt,
        NextStep.OpenStream {
  record OpenPage(ResourcePage page, Ref about) implements NextStep {}

  record OpenMenu(Ref about) implements NextStep {}

  /// The user finishes a command line that begins with this text.
  record OpenPrompt(String text) implements NextStep {}

  /// The dashboard shows the output of an endless command that only reads.
  record OpenStream(String line) implements NextStep {}
}
