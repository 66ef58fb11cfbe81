package skep.lab;

/// Forms swarms for tests of backups.
final class BackupSwarm {
  /// Of the repositories, and the value of the secret `pw`.
  static final String PASSWORD = "correct-horse-4711";

  private BackupSwarm() {}

  static DataSwarm formed(String... roles) {
    DataSwarm.requireProgram("restic");
    var swarm = DataSwarm.formed(roles);
    swarm.sh(1, "echo %s | skep secret create pw -".formatted(PASSWORD)).ok();
    return swarm;
  }
}
