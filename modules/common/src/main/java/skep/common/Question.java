package skep.common;

import java.util.List;
import java.util.Optional;
import skep.common.UserInterface.DataDecision;

/// What a planner cannot decide, or cannot find out without an effect. Equal questions have one
/// answer in a run.
///
/// @param <T> the answer
public interface Question<T> {
  T ask(ProjectContext context);

  /// Whether the command may go on. The default is no.
  ///
  /// @param finding the reason for the question, so that a new reason needs a new answer
  record Confirm(String finding, String question) implements Question<Boolean> {
    @Override
    public Boolean ask(ProjectContext context) {
      return context.ui().confirms(question);
    }
  }

  /// Which of some words the user types. There is no default.
  record Choose(String finding, List<String> words) implements Question<Optional<String>> {
    @Override
    public Optional<String> ask(ProjectContext context) {
      return context.ui().choose(words);
    }
  }

  /// What becomes of data that a rename would leave behind.
  record KeepData(String finding, boolean canKeep) implements Question<DataDecision> {
    @Override
    public DataDecision ask(ProjectContext context) {
      return context.ui().decideOnData(canKeep);
    }
  }
}
