package skep.common;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.protocol.VolumeBackups.BackupSnapshot;

/// How work on a project reports to the user and asks questions. Questions come only if [#canAsk].
public interface UserInterface {
  /// Reports progress.
  void line(String text);

  /// Reports a warning, a note or the reason for a question, at once.
  void warn(String text);

  /// Whether the user watches a terminal, which the builder may then use too.
  boolean isTerminal();

  /// See [PlanContext#isForPerson].
  boolean isForPerson();

  /// Whether the output of a build that succeeds is shown.
  boolean showsBuilds();

  /// Whether the user watches a table with a row for each service. No other program may then write
  /// to the terminal.
  boolean hasTable();

  /// Shows in the table what is being done for a service. Without a table, it does nothing.
  void step(String service, String step, String detail);

  /// Writes what is buffered, before another program prints.
  void flush();

  boolean canAsk();

  /// Asks a question whose default is no.
  boolean confirms(String question);

  /// Asks for one of these words; empty after any other answer.
  Optional<String> choose(List<String> words);

  /// What becomes of data that a rename would leave behind.
  DataDecision decideOnData(boolean canKeep);

  /// The beginning of the ID of the swarm whose backups are to be restored.
  Optional<String> chooseSwarm();

  /// The name of the member of a cluster that a restore is to fill; empty without an answer.
  Optional<String> chooseMember();

  /// Lists snapshots, and asks for one if it [#canAsk].
  ///
  /// @return empty unless the user names exactly one of them
  Optional<BackupSnapshot> chooseSnapshot(
      List<BackupSnapshot> offered, Function<BackupSnapshot, String> describe);

  /// Whether a renamed project, service or volume goes on with its data.
  enum DataDecision {
    KEEP,
    START_EMPTY,
    UNDECIDED
  }
}
