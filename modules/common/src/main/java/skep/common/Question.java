package skep.common;

import skep.common.UserInterface.DataDecision;

/// What a planner cannot decide, or cannot find out without an effect. Equal questions have one
/// answer in a run.
///
/// @param <T> the answer
public interface Question<T> {
  T ask(ProjectContext context);

  /// Whether a new project is to run in its directory.
  record InPlace() implements Question<Boolean> {
    @Override
    public Boolean ask(ProjectContext context) {
      return context.ui().choosesInPlace();
    }
  }

  /// Whether a command may change a stack that came from elsewhere, or last went to another swarm.
  record ChangeForeign(String command, String stack, String swarm) implements Question<Boolean> {
    @Override
    public Boolean ask(ProjectContext context) {
      return context.ui().confirmsOrigin(command, stack, swarm);
    }
  }

  /// Whether so many bytes of files may be sent.
  record Upload(long bytes) implements Question<Boolean> {
    @Override
    public Boolean ask(ProjectContext context) {
      return context.ui().confirmsUpload();
    }
  }

  /// What becomes of data that a rename would leave behind.
  record KeepData(String finding, boolean canKeep) implements Question<DataDecision> {
    @Override
    public DataDecision ask(ProjectContext context) {
      return context.ui().decideOnData(canKeep);
    }
  }

  /// Whether an edited file replaces the data that a command has set.
  ///
  /// @param object the kind and the name, such as `secret shop_key`
  record UseFile(String object) implements Question<Boolean> {
    @Override
    public Boolean ask(ProjectContext context) {
      return context.ui().choosesFile(object);
    }
  }

  /// Whether the project may be deployed in spite of a warning.
  ///
  /// @param how the end of the question, such as `with compose.override.yaml` or `it anyway`
  record Deploy(String how) implements Question<Boolean> {
    @Override
    public Boolean ask(ProjectContext context) {
      return context.ui().confirmsDeployment(how);
    }
  }
}
