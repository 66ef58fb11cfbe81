package skep.project.up;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import skep.client.ApiPath;
import skep.client.MountSources;
import skep.client.TransferRequest;
import skep.client.TransferStream;
import skep.common.Api;
import skep.common.Api.LineFeed;
import skep.common.Pacer;
import skep.common.ProjectContext;
import skep.common.Question;
import skep.common.UserInterface;
import skep.tree.TreeExchange;

/// The context of the planner and its readers. It passes on only requests that change nothing, and
/// only answers that the user has given. Used for one run.
final class PlanningContext implements ProjectContext {
  /// A pull only fills a node's cache.
  private static final Set<String> READING_TRANSFERS =
      Set.of(
          TreeExchange.COMPARE,
          TreeExchange.GET,
          TreeExchange.MISSING,
          MountSources.USER,
          MountSources.PULL);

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

  private record ReadOnlyApi(Api api) implements Api {
    @Override
    public String get(ApiPath path) {
      return api.get(path);
    }

    @Override
    public void prefetch(ApiPath... paths) {
      api.prefetch(paths);
    }

    @Override
    public String post(ApiPath path, String json) {
      if (!Api.isQuestion(path)) {
        throw write(path);
      }
      return api.post(path, json);
    }

    @Override
    public String delete(ApiPath path) {
      throw write(path);
    }

    @Override
    public LineFeed stream(ApiPath path) {
      throw write(path);
    }

    @Override
    public TransferStream transfer(TransferRequest request) {
      if (!READING_TRANSFERS.contains(request.kind())) {
        throw write(request.kind());
      }
      return api.transfer(request);
    }

    @Override
    public boolean isLocal() {
      return api.isLocal();
    }

    @Override
    public String place() {
      return api.place();
    }

    private static IllegalStateException write(Object request) {
      return new IllegalStateException("only a step may send " + request);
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
    return new ReadOnlyApi(shared.api());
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

  /// Asks the user, and keeps the answer for the next plans.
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
