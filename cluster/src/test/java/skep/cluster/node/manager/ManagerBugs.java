package skep.cluster.node.manager;

/// Makes a running manager fail.
public final class ManagerBugs {
  private ManagerBugs() {}

  /// A task of the manager's loop throws `bug`.
  public static void cause(ManagerRuntime manager, RuntimeException bug) {
    manager.managerLoop.execute(() -> {
      throw bug;
    });
  }
}
