package skep.shell;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import skep.client.ApiException;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ReadAccess;
import skep.health.SwarmObjects;
import skep.health.SwarmObjects.ObjectChange;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandContext.NodeEntry;
import skep.shell.dispatch.Shell;
import skep.shell.line.LineShell.CommandRunner;
import skep.shell.rehearse.MadeUpState;
import skep.shell.terminal.Console;
import skep.text.JsonText;
import skep.text.Value;

/// Runs real commands against a swarm that always answers the same, or refuses what it does not
/// know.
public final class SampleSwarm implements CommandRunner, NodeEntry {
  static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");

  private static final Map<String, String> CHANGES =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("DELETE /networks/app", ""),
              Map.entry("DELETE /skep/volumes/pgdata", ""),
              Map.entry("POST /skep/volumes/create", ""),
              Map.entry("POST /skep/volumes/pgdata/home", ""),
              Map.entry("POST /skep/volumes/pgdata/update", ""),
              Map.entry("POST /networks/create", "{\"Id\":\"app-id\"}"),
              Map.entry("POST /networks/prune", "{\"NetworksDeleted\":[\"app\"]}"),
              Map.entry("POST /nodes/m1-id/update", ""),
              Map.entry("POST /nodes/w1-id/update", ""),
              Map.entry("DELETE /nodes/m1", ""),
              Map.entry("POST /services/create", "{\"ID\":\"api-id\"}"),
              Map.entry("POST /services/web/update", "{}"),
              Map.entry("POST /services/web-id/update", "{}"),
              Map.entry("DELETE /services/web", ""),
              Map.entry("POST /swarm/init", "\"m1-id\""),
              Map.entry("DELETE /skep/nodes/m1/writes", ""),
              Map.entry("POST /swarm/join", ""),
              Map.entry("POST /swarm/leave", ""),
              Map.entry("POST /swarm/update", ""),
              Map.entry("POST /skep/transfer-leader", "{\"From\":\"r2\",\"To\":\"r1\"}")));

  private static final String PART =
      "This node is already part of a swarm. Use \"skep swarm leave\" to leave this swarm and join"
          + " another one.";

  /// What needs no quorum, and why it is refused.
  private static final Map<String, String> OF_THE_NODE =
      Map.of(
          "POST /swarm/init", PART,
          "POST /swarm/join", PART,
          "POST /swarm/leave", "This node is not part of a swarm");

  /// What a host or a user may put into a name: a title for the terminal, a forged line, a
  /// direction override, C1's way to clear the screen.
  static final String HOSTILE = "\u001b]0;title\u0007\nforged\u202e\u009b2J\r\u007f";

  /// Fields whose text is somebody's own.
  private static final Pattern OWN_TEXT =
      Pattern.compile(
          "\"(Hostname|Err|Message|Image|Text|Node|disk|team|Addr|Name)\":\"([^\"]+)\"");

  private static final String SWARM =
      """
      {"ID":"c1","Version":{"Index":9},
       "Spec":{"Name":"default","EncryptionConfig":{"AutoLockManagers":true},
         "Orchestration":{"TaskHistoryRetentionLimit":5}},
       "JoinTokens":{"Worker":"SKEPTKN-1-w","Manager":"SKEPTKN-1-m"}}\
      """;

  private static final String INGRESS =
      """
      [{"PublishedPort":8080,"Protocol":"tcp","ServiceID":"web-id","Service":"web",
        "TargetPort":80,"Options":["accelerate=nft"],"ConnectionsPerSecond":12.34,"Active":5,
        "Backends":[{"TaskID":"t1","Task":"web.1","Node":"m1","Address":"192.0.2.1:32768",
          "LocalAddress":"172.17.0.2:80","Accepted":90,"Active":5,"Failed":1,"EjectedBy":0}],
        "Nodes":[
          {"NodeID":"m1-id","Node":"m1","Address":"192.0.2.1","State":"serving","Text":"",
           "ConnectionsPerSecond":12.34,"Accepted":91,"Active":5,"Refused":1,"BytesIn":7,
           "BytesOut":8},
          {"NodeID":"m2-id","Node":"m2","Address":"192.0.2.2","State":"failed",
           "Text":"another program has the port","Accepted":0}]}]\
      """;

  /// What is inspected has most parts that such an object can have.
  private static final String NODE =
      """
      {"ID":"m1-id","Version":{"Index":1},
        "Spec":{"Role":"manager","Availability":"active","Labels":{"disk":"ssd"}},
        "Description":{"Hostname":"m1","Platform":{"Architecture":"x86_64","OS":"linux"},
          "Resources":{"NanoCPUs":4000000000,"MemoryBytes":8589934592},
          "Engine":{"EngineVersion":"28.5.2","Plugins":[{"Type":"Volume","Name":"local"}]}},
        "Status":{"State":"ready","Addr":"192.0.2.1"},
        "ManagerStatus":{"Addr":"192.0.2.1:2377"}}\
      """;

  private static final String SERVICE =
      """
      {"ID":"web-id","Version":{"Index":7},"Spec":{"Name":"web","Labels":{"team":"a"},
        "TaskTemplate":{
          "ContainerSpec":{"Image":"nginx:1.27","Args":["nginx-debug"],"Env":["LANG=C"],
            "Mounts":[{"Type":"volume","Source":"pages","Target":"/usr/share/nginx/html"}]},
          "Resources":{"Limits":{"NanoCPUs":500000000,"MemoryBytes":268435456,"Pids":100},
            "Reservations":{"MemoryBytes":134217728,
              "GenericResources":[{"DiscreteResourceSpec":{"Kind":"gpu","Value":1}}]}},
          "RestartPolicy":{"Condition":"on-failure","MaxAttempts":3},
          "Placement":{"Constraints":["node.labels.disk==ssd"],"MaxReplicas":1}},
        "Mode":{"Replicated":{"Replicas":2}},
        "UpdateConfig":{"Parallelism":1,"FailureAction":"rollback","Order":"start-first"},
        "EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":8080}]}},
       "Endpoint":{"Spec":{"Ports":[{"TargetPort":80,"PublishedPort":8080}]},
         "Ports":[{"TargetPort":80,"PublishedPort":8080}]}}\
      """;

  private static final String VOLUME =
      """
      {"Name":"pgdata","Driver":"local","Options":{"type":"ext4"},"Labels":{"backup":"weekly"},
       "Type":"local","State":"ok","Services":["web"],"Copies":[
        {"NodeID":"m1-id","Node":"m1","NodeState":"ready","Role":"home","Exists":true,"Generation":2,
         "Tasks":["web.1"]},
        {"NodeID":"w1-id","Node":"w1","NodeState":"ready","Role":"set-aside","Exists":true,
         "Prunable":true,"Generation":1}]}
      """;

  private static final String VOLUME_SIZES =
      """
      [{"Name":"pgdata","NodeID":"m1-id","SizeBytes":41943040,"ChangedAt":"2026-01-01T11:59:00Z"},
       {"Name":"pgdata","NodeID":"w1-id","SizeBytes":8192,"ChangedAt":"2026-01-01T09:00:00Z"}]
      """;

  private static final String NETWORK =
      """
      {"Name":"app","Id":"5bn3k2xw1q8zr7t6y4u2i9opa","Created":"2026-01-01T00:00:00Z",
       "Scope":"swarm","Driver":"overlay","EnableIPv4":true,"EnableIPv6":false,
       "IPAM":{"Driver":"default","Options":{},
         "Config":[{"Subnet":"10.0.1.0/24","IPRange":"","Gateway":"10.0.1.1"}]},
       "Internal":false,"Attachable":true,"Ingress":false,"Options":{},"Labels":{"team":"a"},
       "Peers":[{"Name":"m1","IP":"192.0.2.1"}]}\
      """;

  // Tests make thousands of these swarms, so they share what takes long to make.
  private static final SwarmObjects OBJECTS = Views.managers(3).objects();
  private static final Map<String, String> SENT =
      Map.of(
          "GET /nodes", sent(List.copyOf(OBJECTS.nodes().values())),
          "GET /services", sent(List.of(ModelJson.read(Service.class, SERVICE))),
          "GET /tasks", sent(List.copyOf(OBJECTS.tasks().values())),
          "GET /skep/status", ModelJson.write(Views.status(2)),
          "GET /services/web", sent(ModelJson.read(Service.class, SERVICE)),
          "GET /nodes/m1", sent(ModelJson.read(Node.class, NODE)),
          "GET /nodes/w1", sent(Views.node("w1", "ready")).replace("\"active\"", "\"pause\""),
          "GET /nodes/m1-id", sent(ModelJson.read(Node.class, NODE)));

  private final FakeApi api =
      new FakeApi()
          .on("GET /networks", "[" + NETWORK + "]")
          .on("GET /networks/app", NETWORK)
          .on("GET /skep/volumes", "[" + VOLUME + "]")
          .on("GET /skep/volumes/pgdata", VOLUME)
          .refuse("GET /skep/volumes/nothere", 404, "volume nothere not found")
          .on("GET /skep/volume-sizes", VOLUME_SIZES)
          .on("GET /skep/volume-homes", "[]")
          .on("GET /skep/data-warnings", "[]")
          .refuse("GET /networks/nothere", 404, "network nothere not found")
          .refuse("GET /nodes/nothere", 404, "node nothere not found")
          .refuse("GET /services/nothere", 404, "service nothere not found")
          .on("GET /swarm", SWARM)
          .on("GET /swarm/unlockkey", "{\"UnlockKey\":\"SKEPKEY-1-k\"}")
          .on("GET /skep/ingress", INGRESS)
          .on("GET /skep/networks/problems", "[]")
          .on("GET /skep/engine-sockets", "[]")
          .on("GET /skep/routes", "[]")
          .on("GET /skep/rehearsal-state", MadeUpState::small)
          .on("GET /skep/blocked-ports", "[]")
          .on("GET /skep/probes", "")
          .on("GET /skep/networks", "[]")
          .on("GET /skep/outgoing", "[]")
          .on("GET /version", "{\"Version\":\"9\",\"ApiVersion\":\"1.43\"}")
          .on(
              "GET /info",
              """
              {"Name":"m1","Swarm":{"NodeID":"m1-id","LocalNodeState":"active","ControlAvailable":true,
               "RemoteManagers":[],"Managers":3,"Nodes":4}}\
              """);

  private SwarmObjects objects = OBJECTS;

  public SampleSwarm() {
    SENT.forEach(api::on);
    CHANGES.forEach(api::on);
  }

  private SampleSwarm(String why, String hint) {
    SENT.forEach(api::on);
    for (var route : CHANGES.keySet()) {
      var own = OF_THE_NODE.getOrDefault(route, "");
      if (own.isEmpty()) {
        api.refuse(route, 500, why, "NO_QUORUM", hint);
      } else {
        api.refuse(route, 503, own, "NOT_IN_SWARM");
      }
    }
  }

  /// One where every name, label, address and message carries [#HOSTILE].
  static SampleSwarm hostile() {
    var swarm = new SampleSwarm();
    var json = JsonText.write(Value.of(HOSTILE)).replace("\\", "\\\\").replace("\"", "");
    swarm.api.rewriting((call, response) ->
        call.contains("dryRun=1")
            ? "{\"Changes\":[],\"Causes\":[]}"
            : OWN_TEXT.matcher(response).replaceAll("\"$1\":\"$2" + json + "\""));
    return swarm;
  }

  /// One that can be read and not be changed: it has no quorum, and this node cannot come or go.
  static SampleSwarm refusing() {
    return new SampleSwarm(
        "rpc error: code = Unknown desc = The swarm does not have a leader. 1 of 3 managers answer,"
            + " 2 are needed: m2, m3. Nothing was done.",
        "bring one more manager back, or see `skep swarm recover`");
  }

  /// Objects as a daemon sends them.
  private static String sent(Object objects) {
    return ApiResponse.json(200, objects).text();
  }

  /// Removes an object of which Tab knows.
  void remove(ClusterObject object) {
    objects = objects.with(new ObjectChange(objects.revision() + 1, NOW, true, object, ""));
  }

  /// The same swarm for commands that a daemon runs.
  ReadAccess reads() {
    return new ReadAccess() {
      @Override
      public CompletableFuture<ApiResponse> get(String pathAndQuery) {
        return CompletableFuture.completedFuture(answer(pathAndQuery));
      }

      private ApiResponse answer(String pathAndQuery) {
        try {
          return ApiResponse.rawJson(200, api.get(pathAndQuery));
        } catch (ApiException e) {
          return ApiResponse.json(
              e.status(), new ErrorBody(String.valueOf(e.getMessage()), e.kind(), e.hint()));
        }
      }

      @Override
      public Optional<LocalCopy> copy() {
        return Optional.of(new LocalCopy(objects, ""));
      }
    };
  }

  @Override
  public int run(List<String> words, Console console) {
    var context =
        new CommandContext(console, api, new FakePacer(NOW), () -> {}, this, () -> "1.2.3");
    return new Shell(CommandsForTests.table(), context).run(words);
  }

  @Override
  public int daemon(List<String> arguments) {
    return 0;
  }

  @Override
  public int demo(List<String> arguments) {
    return 0;
  }
}
