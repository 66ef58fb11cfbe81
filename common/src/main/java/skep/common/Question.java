package skep.common;

import skep.common.UserInterface.DataDecision;

/// What a planner cannot decide. Equal questions have one answer in a run.
///
/// @param <T> the answer
public sealed interface Question<T> {
  T ask(UserInterface ui);

  /// Whether a new project is to run in its directory.
  record InPlace() implements Question<Boolean> {
    @Override
    public Boolean ask(UserInterface ui) {
      return ui.choosesInPlace();
    }
  }

  /// Whether so many bytes of files may be sent.
  record Upload(long bytes) implements Question<Boolean> {
    @Override
    public Boolean ask(UserInterface ui) {
      return ui.confirmsUpload();
    }
  }

  /// What becomes of data that a rename would leave behind.
  record KeepData(String finding, boolean canKeep) implements Question<DataDecision> {
    @Override
    public DataDecision ask(UserInterface ui) {
      return ui.decideOnData(canKeep);
    }
  }

  /// Whether a release that has not succeeded may be deployed.
  record DeployFailed(String stack, long revision) implements Question<Boolean> {
    @Override
    public Boolean ask(UserInterface ui) {
      return ui.confirmsFailedRelease();
    }
  }
}
