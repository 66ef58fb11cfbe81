package skep.cluster.raft;

import java.util.List;

/// The state machine that the log is applied to. Deterministic: equal commands in equal order give
/// equal states and equal snapshots on every manager. Empty at each start of the process; then the
/// newest snapshot is installed and the log after it is applied again.
///
/// The group does not interpret commands and chunks, except for their beginning:
/// `StoreCodec.levelOf` returns the feature level that they need.
///
/// Called on the group's loop only. A command that cannot be applied returns an encoded error,
/// because every manager must continue in the same way. A command that this version of skep cannot
/// read throws an exception: this manager stops rather than miss what the others have.
public interface RaftStateMachine {

  /// Applies one committed command.
  ///
  /// @param index of the log entry, from 1, rising, with gaps (the group's own entries are not
  ///   passed on)
  /// @return the result for the manager that proposed the command; ignored on others
  byte[] apply(long index, byte[] command);

  /// The state after the last applied entry, as ordered chunks of at most 256 KiB.
  List<byte[]> snapshot();

  /// Replaces the whole state.
  ///
  /// @param index of the last entry included in `chunks`
  void install(long index, List<byte[]> chunks);
}
