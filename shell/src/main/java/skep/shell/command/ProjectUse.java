package skep.shell.command;

/// What a command does to the Compose project of the working directory. The code that finds the
/// project applies this, so no handler has to remember the origin check.
public enum ProjectUse {
  /// The command cannot reach the project, and takes only full names. This is the default.
  NONE,
  /// It may find the project, and changes nothing in it.
  READS,
  /// It changes the project's objects. The origin is checked if the directory supplies their names,
  /// and not if they are given in full or with `-p`.
  CHANGES,
  /// It applies the directory's files to a stack, so the origin is checked also with `-p`.
  DEPLOYS;

  public boolean writes() {
    return this == CHANGES || this == DEPLOYS;
  }
}
