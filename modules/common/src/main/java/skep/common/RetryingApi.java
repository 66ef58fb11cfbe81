package skep.common;

import static java.util.stream.Collectors.joining;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.common.Retries.SlowNode;
import skep.common.Retries.UnknownOutcome;
import skep.health.problems.Freshness;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.protocol.MountSources.NodeSources;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;

/// The API for a command that deploys. It repeats each request while the connection is lost, the
/// managers elect a leader, or a daemon or node is slow. A repeated request keeps its id, by which
/// the leader recognizes a write and a node its running work. Used for one command; thread-safe.
public final class RetryingApi implements Api {
  private static final String MOUNT_SOURCES = "/skep/mount-sources";
  private static final Pattern STACK = Pattern.compile("/skep/stacks/[^/?]+(\\?.*)?");
  private static final Pattern ROLLBACK =
      Pattern.compile("/skep/stacks/[^/?]+/rollback\\?(to=\\d+)");

  /// A daemon tells these two causes only by their texts.
  private static final Pattern SLOW = Pattern.compile("the (node|engine) did not answer within");

  private static final String NO_SESSION = "the node is not connected to the leader";

  private final Api api;
  private final Retries retries;

  /// @param timeout longest wait for one request
  public RetryingApi(Api api, Pacer pacer, Duration timeout, Consumer<String> warnings) {
    long before = api.leaderResponses();
    this.api = api;
    this.retries = new Retries(pacer, timeout, () -> api.leaderResponses() > before, warnings);
  }

  @Override
  public String get(ApiPath path) {
    return retries.send(false, () -> api.get(path));
  }

  @Override
  public void prefetch(ApiPath... paths) {
    var _ =
        retries.send(
            false,
            () -> {
              api.prefetch(paths);
              return true;
            });
  }

  @Override
  public String post(ApiPath path, String json) {
    var id = UUID.randomUUID().toString();
    Supplier<String> request = () -> api.post(path, json, id);
    return path.toString().equals(MOUNT_SOURCES) ? askNodes(request) : send(path, request);
  }

  @Override
  public String delete(ApiPath path) {
    var id = UUID.randomUUID().toString();
    return send(path, () -> api.delete(path, id));
  }

  private String send(ApiPath path, Supplier<String> request) {
    try {
      return withNode(!Api.isQuestion(path), request, failure -> slowHolders(path, failure));
    } catch (UnknownOutcome e) {
      throw new UserError(
          Exit.TIMED_OUT,
          e.getMessage() + "; it is not known whether the request was carried out",
          advice(path.toString()));
    }
  }

  /// The deletion of a volume is the only such request that waits for nodes. The leader refuses it
  /// with another text if one of them is Down.
  private static String slowHolders(ApiPath path, ApiException failure) {
    return path.toString().startsWith("/skep/volumes/") && isTemporary(ApiException.reason(failure))
        ? "one that has the volume's data"
        : "";
  }

  private static String advice(String path) {
    var rollback = ROLLBACK.matcher(path);
    if (rollback.matches()) {
      return "it is safe to repeat the command with --" + rollback.group(1);
    }
    return STACK.matcher(path).matches()
        ? "it is safe to repeat the command; `skep changes` shows what was done"
        : "check before you repeat it; `skep changes` shows what was done";
  }

  /// Only the opening is repeated.
  @Override
  public TransferStream transfer(TransferRequest request) {
    return withNode(false, () -> api.transfer(request), failure -> slowTarget(request, failure));
  }

  private String slowTarget(TransferRequest request, ApiException failure) {
    return isTemporary(ApiException.reason(failure))
        ? ready(node -> List.of(node.id(), node.name()).contains(request.node()))
        : "";
  }

  /// @param slowNode names the node that a refusal says to wait for; empty if there is none
  private <T> T withNode(
      boolean isWrite, Supplier<T> request, Function<ApiException, String> slowNode) {
    try {
      return retries.send(
          isWrite,
          () -> {
            try {
              return request.get();
            } catch (ApiException e) {

              var node = slowNode.apply(e);
              throw node.isEmpty() ? e : new SlowNode(node, e);
            }
          });
    } catch (SlowNode e) {
      throw e.refusal().orElseThrow();
    }
  }

  /// After the timeout, a slow node's entry has its error, so that guards stay closed.
  private String askNodes(Supplier<String> request) {
    var responses = new LinkedHashMap<String, NodeSources>();
    try {
      var _ =
          retries.send(
              false,
              () -> {
                for (var each : ModelJson.readList(NodeSources.class, request.get())) {
                  responses.merge(each.nodeId(), each, (old, now) -> old.mayRecover() ? now : old);
                }
                var slow =
                    responses.values().stream()
                        .filter(each -> isTemporary(each.error()))
                        .map(NodeSources::nodeId)
                        .toList();
                var names = slow.isEmpty() ? "" : ready(node -> slow.contains(node.id()));
                if (!names.isEmpty()) {
                  throw new SlowNode(names);
                }
                return true;
              });
    } catch (SlowNode _) {
      // The caller decides what a missing response means.
    }
    return ModelJson.write(List.copyOf(responses.values()));
  }

  /// A node without a session is looking for a new leader, or will soon be Down.
  private static boolean isTemporary(String error) {
    return SLOW.matcher(error).find() || error.contains(NO_SESSION);
  }

  /// The names of the chosen nodes that are Ready.
  private String ready(Predicate<Node> isChosen) {
    return nodes().stream()
        .filter(node -> node.status().state() == NodeState.READY && isChosen.test(node))
        .map(Node::name)
        .collect(joining(", "));
  }

  private List<Node> nodes() {
    return api.get(NodesApi.list());
  }

  @Override
  public LineFeed stream(ApiPath path) {
    return retries.send(false, () -> api.stream(path));
  }

  @Override
  public Optional<Freshness> staleness() {
    return api.staleness();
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
