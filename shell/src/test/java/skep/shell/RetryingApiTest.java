package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.Outages;
import skep.client.UnreachableException;
import skep.common.Api;
import skep.common.Exit;
import skep.common.Pacer;
import skep.common.RetryingApi;
import skep.common.UserError;
import skep.common.Wait;
import skep.model.ModelJson;
import skep.protocol.MountSources.NodeSources;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.shell.command.Failure;

/// Which failures a command that deploys waits out, and for how long, in virtual time.
final class RetryingApiTest implements Api {
  private static final String SLOW = "the node did not answer within 3500 ms";
  private static final String NO_SESSION = "the node is not connected to the leader";

  private final Pacer pacer = Run.context(Map.of()).pacer();
  private final List<String> notes = new ArrayList<>();
  private final Api retrying = new RetryingApi(this, pacer, Duration.ofSeconds(60), notes::add);
  private final List<String> ids = new ArrayList<>();

  /// The results of the next attempts; the last one is repeated.
  private final List<String> script = new ArrayList<>();

  private String nodeState = "ready";
  private int level = 45;
  private long leaderResponses;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # request | leader seen | results of the attempts           | exit | at least | at most
          write     | true  | lost refused NOT_IN_SWARM NO_QUORUM ok  | 0 |  1 | 10
          write     | false | OUTCOME_UNKNOWN NO_LEADER NO_MANAGER ok | 0 |  1 | 10
          write     | true  | lost OUT_OF_SEQUENCE                    | 4 |  0 |  1
          write     | true  | lost FORBIDDEN                          | 5 |  0 |  1
          write     | true  | lost NO_QUORUM                          | 5 | 60 | 64
          write     | true  | lost refused                            | 5 | 60 | 64
          write     | true  | NO_QUORUM                               | 6 | 60 | 64
          write     | true  | refused                                 | 7 | 60 | 64
          write     | false | NO_QUORUM                               | 6 |  0 |  4
          write     | false | refused                                 | 7 |  0 |  0
          write     | true  | INVALID                                 | 1 |  0 |  0
          dry       | false | OUTCOME_UNKNOWN NO_QUORUM               | 6 |  0 |  4
          dry       | true  | lost NO_LEADER ok                       | 0 |  0 |  1
          delete    | true  | slow no-session OUTCOME_UNKNOWN ok      | 0 |  1 | 10
          read      | true  | refused NO_QUORUM ok                    | 0 |  0 |  1
          read      | false | NO_QUORUM NO_QUORUM ok                  | 0 |  0 |  1
          read      | false | NOT_IN_SWARM                            | 1 |  0 |  0
          transfer  | true  | slow no-session slow NOT_FOUND          | 3 |  1 | 10
          transfer  | true  | slow                                    | 4 | 60 | 64
          """)
  void a_request_is_repeated_under_one_id_while_its_failure_is_temporary(
      String kind, boolean isLeaderSeen, String results, int exit, int least, int most) {
    leaderResponses = isLeaderSeen ? 1 : 0;
    script.addAll(List.of(results.split(" +", -1)));

    var result =
        outcome(() ->
            switch (kind) {
              case "write" -> retrying.post(stack(), "");
              case "dry" -> retrying.post(stack().with("dryRun", "1"), "");
              case "delete" -> retrying.delete(ApiPath.of("skep", "volumes", "db"));
              case "read" -> retrying.get(stack());
              default -> transfer();
            });

    assertThat(result.exit().code()).as(result.text()).isEqualTo(exit);
    assertThat(seconds()).isBetween((long) least, (long) most);
    assertThat(ids.stream().distinct()).hasSizeLessThan(2);
  }

  @Test
  void an_unknown_outcome_says_how_to_repeat_the_command_and_is_waited_for_once() {
    script.add("lost");
    var rollback = ApiPath.of("skep", "stacks", "shop", "rollback").with("to", "3");

    var failure = outcome(() -> retrying.post(stack(), ""));

    assertThat(failure.text()).contains("it is not known whether");
    assertThat(failure.hint()).startsWith("it is safe to repeat the command;");
    assertThat(outcome(() -> retrying.post(rollback, "")).hint()).endsWith("with --to=3");
    assertThat(seconds()).isLessThan(65);
  }

  @Test
  void the_wait_for_a_rollout_notes_an_outage_once() {
    var service =
        """
        {"ID":"s1","Version":{"Index":1},"Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":1}},
         "TaskTemplate":{"ContainerSpec":{"Image":"web"}}}}\
        """;
    var api = new FakeApi().on("GET /services/web", service);
    api.refuse("GET /skep/progress", 503, "no leader", "NO_LEADER");

    var run = Run.of(api, "service wait --timeout 20s web").exits(5);

    assertThat(run.err()).containsOnlyOnce("waiting for a connection to the swarm's leader");
  }

  @Test
  void a_wait_keeps_its_own_limit() throws InterruptedException {
    leaderResponses = 1;
    script.add("refused");

    var wait = new Wait(pacer, Duration.ofSeconds(5), Duration.ofSeconds(1));

    assertThat(wait.found(() -> Optional.of(retrying.get(stack())), () -> "late"))
        .isEqualTo("late");
    assertThat(seconds()).isEqualTo(5);
  }

  @Test
  void a_ready_node_is_named_and_awaited_and_its_error_stays_after_the_timeout() {
    script.addAll(List.of("slow", "no-session", "slow", "slow", "slow", "ok"));
    assertThat(mountError()).isEmpty();
    assertThat(notes).containsExactly("note: waiting for a slow node: alpha");
    assertThat(ids.stream().distinct()).hasSize(1);

    script.set(0, "slow");
    assertThat(mountError()).isEqualTo(SLOW);
    assertThat(seconds()).isGreaterThan(60);
  }

  @Test
  void a_node_that_is_down_or_broken_is_not_awaited() {
    script.add("permission denied");
    assertThat(mountError()).isEqualTo("permission denied");

    nodeState = "down";
    script.set(0, "no-session");
    assertThat(mountError()).isEqualTo(NO_SESSION);
    assertThat(outcome(this::transfer).text()).isEqualTo(NO_SESSION);
    assertThat(seconds()).isZero();
  }

  private static ApiPath stack() {
    return ApiPath.of("skep", "stacks", "shop");
  }

  private TransferStream transfer() {
    return retrying.transfer(new TransferRequest("n1", "kind", Map.of()));
  }

  private String mountError() {
    var json = retrying.post(ApiPath.of("skep", "mount-sources"), "{}");
    return ModelJson.readList(NodeSources.class, json).getFirst().error();
  }

  private long seconds() {
    return Duration.between(Run.START, pacer.now()).toSeconds();
  }

  private static Failure outcome(Supplier<?> request) {
    try {
      return new Failure(Exit.OK, String.valueOf(request.get()), "", false);
    } catch (ApiException e) {
      return Failure.of(e);
    } catch (UnreachableException e) {
      return Failure.of(e);
    } catch (UserError e) {
      return Failure.of(e);
    }
  }

  private String next() {
    var result = script.size() > 1 ? script.removeFirst() : script.getFirst();
    return Map.of("slow", SLOW, "no-session", NO_SESSION, "ok", "").getOrDefault(result, result);
  }

  private String respond() {
    var result = next();
    return switch (result) {
      case "" -> "{}";
      case "lost" -> throw Outages.responseLost(true);
      case "refused" -> throw Outages.cannotConnect();
      case SLOW, NO_SESSION -> throw new ApiException(400, result, "PRECONDITION", "");
      default -> throw new ApiException(503, result, result, "");
    };
  }

  @Override
  public String get(ApiPath path) {
    return path.toString().equals("/nodes")
        ? """
        [{"ID":"n1","CreatedAt":"%1$s","UpdatedAt":"%1$s","Spec":{"Role":"manager"},
          "Description":{"Hostname":"alpha","SkepLevel":%2$d},"Status":{"State":"%3$s"}}]
        """
            .formatted(Run.START, level, nodeState)
        : respond();
  }

  @Override
  public String post(ApiPath path, String json, String requestId) {
    ids.add(requestId);
    return path.toString().endsWith("mount-sources")
        ? ModelJson.write(List.of(new NodeSources("n1", next(), List.of(), List.of())))
        : respond();
  }

  @Override
  public String post(ApiPath path, String json) {
    throw new AssertionError("no request id");
  }

  @Override
  public String delete(ApiPath path, String requestId) {
    return post(path, "", requestId);
  }

  @Override
  public String delete(ApiPath path) {
    throw new AssertionError("no request id");
  }

  @Override
  public TransferStream transfer(TransferRequest request) {
    throw new AssertionError(respond());
  }

  @Override
  public LineFeed stream(ApiPath path) {
    throw new AssertionError(path);
  }

  @Override
  public long leaderResponses() {
    return leaderResponses;
  }
}
