package skep.cluster.acme;

/// Finds out whether a host's name leads to the swarm.
@FunctionalInterface
interface NameProbe {
  /// @param swarmId that the nodes' answer proves
  NameResult find(String host, String swarmId) throws InterruptedException;

  /// Where the name leads.
  sealed interface NameResult {
    /// A node of the swarm answers.
    record Ours() implements NameResult {}

    /// Nodes of the swarm answer at some of the name's addresses, and nobody at the others.
    ///
    /// @param text for people
    record Partly(String text) implements NameResult {}

    /// The name leads elsewhere, or nowhere.
    ///
    /// @param text for people
    record Elsewhere(String text) implements NameResult {}

    /// Nobody answers. Some routers do not let their own network in by its public address, so this
    /// says little.
    ///
    /// @param text for people
    record Silent(String text) implements NameResult {}
  }
}
