package skep.shell.project;

import java.time.Duration;
import java.util.Optional;
import skep.client.ApiPath;
import skep.common.Api;
import skep.model.Task;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;

/// A command's own grace period for the tasks that it stops: Compose's `--timeout`.
public record StopTimeout(Duration time) {

  /// To Docker, a negative number means no limit. It gets the longest timeout.
  public static Optional<StopTimeout> of(Arguments arguments, String flag) {
    long max = Task.STOP_TIMEOUT_MAX.toSeconds();
    return arguments
        .parsed(flag, Integer::parseInt)
        .map(seconds ->
            new StopTimeout(Duration.ofSeconds(seconds < 0 ? max : Math.min(seconds, max))));
  }

  /// The same command, whose writes carry the timeout. The leader knows which of them stop tasks.
  public CommandContext appliedTo(CommandContext context) {
    return context.with(new TimedApi(context.api(), Long.toString(time.toSeconds())));
  }

  private record TimedApi(Api api, String seconds) implements Api {
    @Override
    public String post(ApiPath path, String json) {
      return api.post(path.with("stopTimeout", seconds), json);
    }

    @Override
    public String delete(ApiPath path) {
      return api.delete(path.with("stopTimeout", seconds));
    }

    @Override
    public String post(ApiPath path, String json, String requestId) {
      return api.post(path.with("stopTimeout", seconds), json, requestId);
    }

    @Override
    public String delete(ApiPath path, String requestId) {
      return api.delete(path.with("stopTimeout", seconds), requestId);
    }

    @Override
    public long leaderResponses() {
      return api.leaderResponses();
    }

    @Override
    public String get(ApiPath path) {
      return api.get(path);
    }

    @Override
    public void prefetch(ApiPath... paths) {
      api.prefetch(paths);
    }

    @Override
    public LineFeed stream(ApiPath path) {
      return api.stream(path);
    }

    @Override
    public TransferStream transfer(TransferRequest request) {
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

    @Override
    public String title() {
      return api.title();
    }
  }
}
