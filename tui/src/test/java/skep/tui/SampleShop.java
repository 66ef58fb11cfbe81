package skep.tui;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.client.RouteInfo;
import skep.health.SwarmObjects.ObjectChange;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.ClusterObject;
import skep.model.ContainerSpec;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.DeploymentBuilder;
import skep.model.ModelJson;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage;
import skep.model.RevisionSource;
import skep.model.ScheduleStatus;
import skep.model.Service;
import skep.model.StoredFile;
import skep.protocol.ChangeHistory;
import skep.protocol.PushedImages.ImageUse;
import skep.protocol.RevisionInfo;
import skep.protocol.model.VolumeInfo;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Key;
import skep.tui.lists.Fetched;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;

/// The sample swarm with a route, a volume, files, jobs, pushed images and a history.
public final class SampleShop {
  private SampleShop() {}

  /// The dashboard after the keys, with the responses to what they have requested.
  ///
  /// @param keys separated by spaces
  public static DashModel after(Size size, String keys) {
    var model = SampleRecord.read(dashboard(size));
    for (var key : keys.split(" ", -1)) {
      var step = DashUpdate.update(model, new DashEvent.Pressed(new Key(key)));
      model = SampleRecord.read(step.model());
      for (var call : step.calls()) {
        if (call instanceof DashCall.ReadLogs) {
          model = new SampleLogs(SampleSwarm.log().subList(0, 20)).served(model);
        } else if (call instanceof DashCall.Poll(var request) && request.isPresent()) {
          model = SampleSwarm.after(model, new DashEvent.Polled(response(request.get())));
        }
      }
    }
    return model;
  }

  private static Fetched response(Fetched.Request request) {
    return switch (request) {
      case Fetched.Request.Contexts wanted ->
          Fetched.of(
              wanted,
              List.of(
                  new Fetched.Context("prod", "ssh://root@192.0.2.11", true),
                  new Fetched.Context("staging", "ssh://root@192.0.2.21", false)));
      case Fetched.Request.Revisions wanted -> {
        var source =
            new RevisionSource(
                "1a2b3c4d5e", false, "Ann", false, Optional.of("Show prices with tax"));
        var dirty = new RevisionSource("6f7e8d9c0b", true, "Bob", false, Optional.empty());
        var time = SampleSwarm.NOW.minusSeconds(90);
        yield Fetched.of(
            wanted,
            List.of(
                new RevisionInfo(
                    1,
                    time,
                    List.of("api: image api:1"),
                    source,
                    0,
                    Optional.empty(),
                    Optional.empty()),
                new RevisionInfo(
                    2,
                    time,
                    List.of("api: Image: api:1 -> api:2"),
                    dirty,
                    0,
                    ended(time, DeploymentVerdict.FAILED),
                    Optional.empty()),
                new RevisionInfo(
                    3,
                    time,
                    List.of("api: Image: api:2 -> api:1"),
                    source.withRollback(true),
                    1,
                    ended(time, DeploymentVerdict.SUCCEEDED),
                    Optional.empty())));
      }
      case Fetched.Request.FileUsers wanted -> Fetched.of(wanted, List.of());
      case Fetched.Request.Printout wanted ->
          Fetched.of(
              wanted,
              List.of(
                  "Returning shop to release 1 (1a2b3c4 \"Add the basket\"), 2h ago:",
                  "  shop_api  image api:2 -> api:1"));
      case Fetched.Request.Receivers wanted -> Fetched.of(wanted, List.of("api"));
      case Fetched.Request.Rehearse _ -> Fetched.NOTHING;
      case Fetched.Request.Changes changes -> Fetched.of(changes, history());
      case Fetched.Request.Images _ ->
          Fetched.of(List.of(pushed("shop/worker:3", "m1", "n4"), pushed("shop/worker:2", "n9")));
    };
  }

  private static ImageUse pushed(String name, String... nodes) {
    var variant =
        new PushedImage.ImageVariant(
            new Platform("amd64", "linux"), "sha256:" + name, List.of(), 61 << 20, List.of(nodes));
    return new ImageUse(PushedImage.of(name, List.of(variant)), List.of(), nodes.length == 1);
  }

  public static ChangeHistory history() {
    return ModelJson.read(
        ChangeHistory.class,
        """
        {"ChangesSince":"2025-12-24T09:00:00Z","FailuresSince":"2025-12-24T09:00:00Z","Entries":[
         {"ID":"1","Time":"2025-12-24T09:00:00Z","Type":"change","Kind":"service","Name":"web",
          "Action":"create","Details":["Image: nginx:1.26"],"Author":{"User":"ann","Node":"m1"}},
         {"ID":"2","Time":"2026-01-01T11:00:00Z","Type":"change","Kind":"service","Name":"web",
          "Action":"update","Details":["Image: nginx:1.26 -> nginx:1.27","Replicas: 3 -> 4"],
          "Author":{"User":"root","Login":"bob","Node":"m2"}},
         {"ID":"3","Time":"2026-01-01T13:40:00Z","LastTime":"2026-01-01T13:42:00Z","Count":3,
          "Type":"failure","Kind":"service","Name":"web","Nodes":["n5"],"Action":"task failed",
          "Details":["exits with 137"]}]}
        """);
  }

  private static DashModel dashboard(Size size) {
    var model = SampleSwarm.dashboard(size);
    var swarm = model.swarm();
    var web = swarm.objects().service("s-web").orElseThrow();
    var container =
        ModelJson.read(
            ContainerSpec.class,
            """
            {"Image":"nginx:1.27",
             "Mounts":[{"Source":"shop_uploads","Target":"/srv/uploads"},
                       {"Type":"bind","Target":"/etc/nginx/mime.types","ReadOnly":true,
                        "Source":"/var/lib/skep/files/trees/tree-0123/mime.types"}],
             "Secrets":[{"SecretID":"api_token","SecretName":"api_token","File":{"Name":"token"}}],
             "Configs":[{"ConfigID":"site_conf","ConfigName":"site_conf","SkepVersionID":"v0",
                         "File":{"Name":"/etc/nginx/conf.d/site.conf"}}]}
            """);
    var backup =
        ModelJson.read(
                Service.class,
                """
                {"ID":"s-backup","CreatedAt":"2025-12-24T09:00:00Z","UpdatedAt":"2025-12-24T09:00:00Z",
                 "Spec":{"Name":"backup","Labels":{"skep.schedule":"0 3 * * *"},
                         "Mode":{"ReplicatedJob":{"TotalCompletions":1,"MaxConcurrent":1}},
                         "TaskTemplate":{"ContainerSpec":{"Image":"shop/backup:2"}}}}
                """)
            .withScheduleStatus(
                Optional.of(
                    ModelJson.read(
                        ScheduleStatus.class,
                        """
                        {"Schedule":{"Cron":"0 3 * * *"},"LastRun":"2026-01-01T03:00:00Z",
                         "NextRun":"2026-01-02T03:00:00Z","State":"complete"}
                        """)));
    var old = SampleSwarm.NOW.minusSeconds(7200);
    var objects = swarm.objects();
    for (var object :
        List.<ClusterObject>of(
            web.withSpec(
                web.spec()
                    .withTaskTemplate(web.spec().taskTemplate().withContainerSpec(container))),
            backup,
            new StoredFile.Secret("api_token", old, file("api_token", "")),
            new StoredFile.Secret("old", old, file("old", "")),
            new StoredFile.Config("site_conf", old, file("site_conf", "c2VjcmV0")))) {
      objects = objects.with(new ObjectChange(200, old, false, object, ""));
    }
    var routes =
        ModelJson.readList(
            RouteInfo.class,
            """
            [{"Route":"shop.example.com","ServiceID":"s-web","Service":"web","TargetPort":80,
              "Tls":"auto","State":"serving","RequestsPerSecond":1240.5,"P95Millis":50}]
            """);
    var volumes =
        ModelJson.readList(
            VolumeInfo.class,
            """
            [{"Name":"shop_uploads","Type":"shared","State":"ok","Services":["web"],"Copies":[
              {"NodeID":"m3","Node":"m3","NodeState":"ready","Role":"copy","Exists":true,
               "SizeBytes":41943040}]}]
            """);
    var live = new DaemonConnection.Live("m2", Duration.ofMillis(8), "");
    return SampleSwarm.withNews(
        model,
        new SwarmNews.Loaded(objects),
        new SwarmNews.Observed(SampleSwarm.status(), List.of(), routes, List.of(), live),
        new SwarmNews.DataRead(new SwarmData(volumes, List.of(), List.of())));
  }

  private static StoredFile.FileSpec file(String name, String data) {
    return new StoredFile.FileSpec(name, new TreeMap<>(), data, Optional.empty(), Optional.empty());
  }

  private static Optional<Deployment> ended(Instant time, DeploymentVerdict verdict) {
    return Optional.of(
        DeploymentBuilder.builder()
            .id("shop.1")
            .stack("shop")
            .startedAt(time)
            .endedAt(Optional.of(time.plusSeconds(12)))
            .cause(DeploymentCause.FILES)
            .verdict(verdict)
            .build());
  }
}
