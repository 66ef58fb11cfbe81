package skep.tui.resources;

import skep.tui.lists.Ref;

/// The pages of one object to which a row or an action can lead. Each has the name of its view,
/// except for the releases, which are a pane of the project's page.
public enum ResourcePage {
  NODE,
  SERVICE,
  ROLLOUT,
  NETWORK,
  STACK,
  RELEASES,
  VARIABLES,
  PORT,
  DESCRIBE,
  LOGS;

  NextStep of(Ref about) {
    return new NextStep.OpenPage(this, about);
  }
}
