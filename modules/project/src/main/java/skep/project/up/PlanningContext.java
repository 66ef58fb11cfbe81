package skep.project.up;

import java.util.HashMap;
import java.util.Map;
import skep.common.Api;
import skep.common.Pacer;
import skep.common.ProjectContext;
import skep.common.Question;
import skep.common.UserInterface;

/// The context of the planner and its readers. They get it as a [skep.common.PlanContext], and it
/// gives them only the answers that are settled. Used for one run.
final class PlanningContext implements ProjectContext {
  private final ProjectContext shared;
  private final boolean canAsk;
  private final Map<Question<?>, Object> answers = new HashMap<>();

  /// Ends a plan that needs an answer.
  static final class OpenQuestion extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final transient Question<?> question;

    OpenQuestion(Question<?> question) {
      super("the plan needs an answer", null, false, false);
      this.question = question;
    }
  }

  PlanningContext(ProjectContext shared) {
    this.shared = shared;
    this.canAsk = shared.canAsk();
  }

  /// The same for every plan, because a later one needs the answers again.
  @Override
  public boolean canAsk() {
    return canAsk;
  }

  @Override
  public Api api() {
    return shared.api();
  }

  @Override
  public Pacer pacer() {
    return shared.pacer();
  }

  @Override
  public UserInterface ui() {
    return shared.ui();
  }

  @Override
  public Map<String, String> environment() {
    return shared.environment();
  }

  @Override
  public void line(String text) {
    shared.line(text);
  }

  @Override
  public void warn(String text) {
    shared.warn(text);
  }

  /// Gets the answer, and keeps it for the next plans.
  void settle(Question<?> question) {
    answers.put(question, shared.answer(question));
  }

  @Override
  @SuppressWarnings("unchecked") // `settle` stores each question's own answer.
  public <T> T answer(Question<T> question) {
    var answer = answers.get(question);
    if (answer == null) {
      throw new OpenQuestion(question);
    }
    return (T) answer;
  }
}
