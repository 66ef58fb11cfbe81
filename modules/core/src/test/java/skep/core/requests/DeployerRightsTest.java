package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.core.access.AccessRules;
import skep.core.access.Owners;
import skep.core.requests.ControlRequest.CreateFile;
import skep.core.requests.ControlRequest.CreateNetwork;
import skep.core.requests.ControlRequest.CreateService;
import skep.core.requests.ControlRequest.CreateVolume;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.requests.ControlRequest.Remove;
import skep.core.requests.ControlRequest.RemoveVolume;
import skep.core.requests.ControlRequest.RollBack;
import skep.core.requests.ControlRequest.UpdateFile;
import skep.core.requests.ControlRequest.UpdateService;
import skep.model.ClusterObject.Version;
import skep.model.ProjectVariables;
import skep.model.PushedImage;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.Secret;
import skep.model.Task;
import skep.model.Volume;
import skep.model.Volume.VolumeSpec;
import skep.protocol.ProjectChange;
import skep.protocol.ProjectChange.ServicesSource;

/// What a deployer may write, and what is refused.
class DeployerRightsTest extends DeployerFixture {
  /// A field, ` -> `, and a part of its refusal.
  static Stream<String> forbidden() {
    var tree = "/var/lib/skep/files/trees/tree-" + "a".repeat(40);
    var own = "Host(`a.shop.test`)";
    return Stream.of(
        PRIVILEGED + " -> SkepOptions.Privileged",
        "C.SkepOptions={'PidMode':'host'} -> SkepOptions.PidMode",
        "C.SkepOptions={'IpcMode':'host'} -> SkepOptions.IpcMode host",
        "C.SkepOptions={'CgroupnsMode':'host'} -> CgroupnsMode host",
        "C.SkepHooks={'PreStop':[{'Command':['x'],'Privileged':true}]} -> PreStop.Privileged",
        "C.SkepOptions={'Runtime':'x'} -> SkepOptions.Runtime",
        "C.SkepOptions={'Devices':[{'PathOnHost':'/dev/sda'}]} -> SkepOptions.Devices",
        "C.SkepOptions={'DeviceRequests':[{}]} -> SkepOptions.DeviceRequests",
        "C.SkepOptions={'SecurityOpt':['seccomp=unconfined']} -> SecurityOpt seccomp",
        "C.Privileges={'Seccomp':{'Mode':'unconfined'}} -> Seccomp.Mode unconfined",
        "C.Privileges={'SELinuxContext':{'Disable':true}} -> Privileges.SELinuxContext",
        "C.CapabilityAdd=['CAP_SYS_ADMIN'] -> CapabilityAdd CAP_SYS_ADMIN",
        "C.CapabilityAdd=['ALL'] -> CapabilityAdd ALL",
        "C.Sysctls={'kernel.msgmax':''} -> Sysctls kernel.msgmax",
        "C.OomScoreAdj=-900 -> OomScoreAdj -900",
        "C.Ulimits=[{'Name':'rtprio','Soft':9,'Hard':9}] -> Ulimits.Name rtprio",
        "C.Ulimits=[{'Name':'rtpr\u0131o','Soft':9,'Hard':9}] -> Ulimits.Name rtpr",
        "T.Networks=[{'Target':'shop_net','Aliases':['::ffff:7f00:1']}] -> which is no host name",
        "T.Networks=[{'Target':'shop_net','Aliases':['sso.shop.test']}] && Labels={'skep.route.a.shop.test':'80,forward-auth=http://sso.shop.test:9900'} -> forward-auth to sso.shop.test",
        "T.LogDriver={'Name':'syslog'} -> LogDriver syslog",
        "T.LogDriver={'Options':{'max-size':'1m','syslog-address':'tcp://a.test:1'}} -> LogDriver",
        mount("'Type':'bind','Source':'/etc'") + " -> bind mount of /etc",
        mount("'Type':'bind','Source':'/etc/localtime'") + " -> bind mount of /etc/localtime",
        mount("'Type':'bind','Source':'/var/run/docker.sock','ReadOnly':true") + " -> docker.sock",
        mount("'Type':'bind','Source':'" + tree + "/../..'") + " -> bind mount of",
        mount("'Type':'bind','Source':'" + tree + "/{{.Node.ID}}'") + " -> bind mount of",
        mount("'Type':'image','Source':'secret:1'") + " -> Mounts.Type image",
        mount("'VolumeOptions':{'DriverConfig':{'Options':{'o':'bind','device':'/'}}}")
            + " -> DriverConfig",
        mount("'VolumeOptions':{'driverconfig':{'Options':{'o':'bind'}}}") + " -> driverconfig",
        mount("'VolumeOptions':{'DriverConfig':{'Options':{'type':'nfs','device':':/'}}}")
            + " -> DriverConfig",
        mount("'Source':'shop_a','VolumeOptions':{'Labels':{'skep.files.path':'/etc'}}")
            + " -> mount of /etc",
        mount(
                "'Source':'shop_a','VolumeOptions':{'Labels':{'skep.files.path':'./a','skep.files.subpath':'../..'}}")
            + " -> mount of ./a",
        mount("'Source':'shop_a','VolumeOptions':{'Labels':{'skep.compose.kept-as':'x'}}")
            + " -> kept-as",
        mount("'Source':'blog_db_data'") + " -> volume blog_db_data, which belongs to stack blog",
        mount("'Source':'blog_db_x7'") + " -> volume blog_db_x7, which belongs to stack blog",
        mount("'Source':'blog_db_x{{.Task.Slot}}'") + " -> belongs to stack blog",
        mount("'Source':'{{print `blog_db_data`}}'") + " -> the template in the name",
        mount("'Source':'shop_old'") + " -> --label-add skep.owner=shop shop_old",
        mount("'Source':'blog_new'") + " -> volume blog_new",
        BACKUP + " -> backup settings",
        "C.Secrets=[{'SecretName':'blog_key','File':{'Name':'k'}}] -> only an administrator may set secret blog_key, which belongs to stack blog",
        "C.Secrets=[{'SecretName':'external','File':{'Name':'k'}}] -> secret external",
        "C.Configs=[{'ConfigName':'blog_conf','File':{'Name':'k'}}] -> config blog_conf",
        "T.Networks=[{'Target':'host'}] -> network host",
        "T.Networks=[{'Target':'blog_net'}] -> --network blog_net",
        "T.Networks=[{'Target':'other'}] -> --network other",
        "T.Networks=[{'Target':'shared','Aliases':['SITE']}] -> alias site",
        "T.Networks=[{'Target':'shared','Aliases':['blog_web']}] -> alias blog_web",
        "T.Networks=[{'Target':'shop_net','Aliases':['sso']}] -> alias sso",
        "T.Networks=[{'Target':'shared','Aliases':['api.bank.test']}] -> --host api.bank.test",
        "T.Networks=[{'Target':'shared'}] && C.Hostname='site' -> Hostname site",
        "T.Networks=[{'Target':'none'}] && C.Labels={'skep.network-of':'blog_web'} -> service blog_web",
        "T.Networks=[{'Target':'none'}] && C.Labels={'skep.network-of':'blog_later'} -> service blog_later",
        "T.Networks=[{'Target':'shared'}] && C.Hostname='api.bank.test' -> Hostname api.bank.test",
        "C.Image='private.test/x:1' -> `skep user add ci --image private.test/x --image app`",
        "C.Image='blog-web' -> which somebody else has pushed",
        "C.Image='app:1@" + push("x", 'b').image().digest() + "' -> somebody else has pushed",
        "C.Image='skep.local/blog-web:0123456789ab-012345' -> somebody else has pushed",
        "EndpointSpec={'Ports':[{'TargetPort':1,'PublishedPort':22}]} -> `skep user add ci --port 22 --port 8080`",
        "Labels={'skep.route.bank.test':'80'} -> route bank.test",
        "Labels={'skep.route.blog.all.test/login':'80'} -> overlaps a route of blog_web",
        "Labels={'skep.route.*.all.test':'80'} -> overlaps a route of blog_web",
        "Labels={'skep.route.a.shop.test':'80,forward-auth=http://127.0.0.1:2375'} -> forward-auth",
        "Labels={'skep.route.a.shop.test':'80,forward-auth=http://blog_web:80'} -> forward-auth",
        traefik("Host(`bank.test`)", "") + " -> --host bank.test",
        traefik("PathPrefix(`/`)", "") + " -> route *",
        traefik("HostRegexp(`.+b.+`)", "") + " -> label traefik.http.routers.r.rule",
        traefik(own, ",'traefik.http.routers.r.service':'api@internal'") + " -> routers.r.service",
        traefik(own, ",'traefik.http.routers.r.middlewares':'shop-auth'")
            + " -> middleware shop-auth",
        "C.Labels={'Traefik.frontend.rule':'Host:bank.test'} -> --host bank.test",
        "Labels={'traefik.tcp.routers.r.rule':'HostSNI(`*`)'} -> label traefik.tcp",
        "Labels={'traefik.http.middlewares.SHOP-auth.basicauth.users':'c:d'} -> middleware shop-auth",
        "Labels={'traefik.http.middlewares.sso.compress':'true'} -> middleware sso",
        "Labels={'skep.socket-access':'full'} -> label skep.socket-access",
        "Labels={'skep.future':'1'} -> label skep.future",
        "Labels={'skep.compose.pulled':'private.test/x:1'} -> image private.test/x",
        "C.Labels={'com.docker.compose.project':'blog'} -> com.docker.compose.project=blog");
  }

  @ParameterizedTest
  @MethodSource("forbidden")
  void a_forbidden_field_is_refused_on_every_way(String row) {
    var parts = row.split(" -> ", -1);
    var bad = spec("shop_web", parts[0].split(" && ", -1));
    var text = parts[1];
    refused(DEPLOYER, new CreateService(bad), text);
    refused(DEPLOYER, new CreateService(job(bad)), text);
    refused(DEPLOYER, deploy(bad), text);
    assertThat(AccessRules.foresee(CI, world.state(), "shop", List.of(bad), List.of(), true))
        .hasValueSatisfying(refusal -> assertThat(refusal).contains(text));

    ask(DEPLOYER, deploy(spec("shop_web")));
    refused(DEPLOYER, update(bad), text);
    refused(DEPLOYER, deploy(bad), text);

    if (PushedImage.idIn(
            ImageRules.pinned(world.state(), bad).taskTemplate().containerSpec().image())
        .isPresent()) {
      return; // A pushed image stays with a stack whose revisions have it.
    }
    ask(ADMIN, update(bad));
    ask(ADMIN, update(spec("shop_web")));
    var previous = service("shop_web").previousSpec().orElseThrow();
    long version = service("shop_web").version().index();
    refused(DEPLOYER, new UpdateService("shop_web", version, previous, true), text);
    refused(DEPLOYER, new RollBack("shop_web", false, 2, Duration.ZERO, false, false), text);
    refused(DEPLOYER, new RollBack("shop", true, 2, Duration.ZERO, false, false), text);
  }

  @Test
  void a_path_of_another_project_is_taken_in_every_letter_case() {
    ask(ADMIN, new CreateService(spec("blog_api", "Labels={'skep.route.b.shop.test/api':'80'}")));

    refused(
        DEPLOYER,
        deploy(spec("shop_web", "Labels={'skep.route.b.shop.test/API/x':'80,allow=::/0'}")),
        "overlaps a route of blog_api");
  }

  @Test
  void an_ordinary_service_passes() {
    ask(DEPLOYER, new CreateFile(Secret.KIND, file("shop", "shop_key", "YQ==")));
    ask(DEPLOYER, new CreateNetwork(network("shop", "shop_back", "")));
    var web =
        spec(
            "shop_web",
            "C.CapabilityAdd=['NET_BIND_SERVICE']",
            "C.Privileges={'NoNewPrivileges':true,'SELinuxContext':{'Disable':false,'User':''}}",
            "C.SkepHooks={'PostStart':[{'Command':['chown','1','/d'],'User':'root'}]}",
            "C.SkepOptions={'ShmSize':1000000,'SecurityOpt':['no-new-privileges:true']}",
            "C.Secrets=[{'SecretName':'shop_key','File':{'Name':'k'}}]",
            "C.Mounts=[{'Source':'shop_d{{.Task.Slot}}','Target':'/d'},{'Type':'tmpfs','Target':'/t'},"
                + "{'Type':'bind','Source':'/etc/localtime','Target':'/l','ReadOnly':true}]",
            "T.Networks=[{'Target':'shop_back','Aliases':['site']},{'Target':'shared','Aliases':['web']}]",
            "T.LogDriver={'Name':'json-file','Options':{'max-size':'1m'}}",
            "EndpointSpec={'Ports':[{'TargetPort':80,'PublishedPort':8080},{'TargetPort':81}]}",
            traefik(
                "Host(`b.shop.test`) && PathPrefix(`/a`)",
                ",'traefik.http.routers.r.middlewares':'shop-zip','traefik.http.middlewares.shop-zip.compress':'true',"
                    + "'skep.route.a.shop.test':'80,forward-auth=http://shop_web:80/ok'"));
    ask(DEPLOYER, deploy(web));
    world.settle();
    ask(DEPLOYER, update(web.withMode(ServiceMode.replicated(2))));
    ask(DEPLOYER, new RollBack("shop", true, 1, Duration.ZERO, false, false));
    assertThat(AccessRules.checkEntry(CI, world.state(), service("shop_web"))).isEmpty();
    ask(DEPLOYER, down("shop"));
    assertThat(world.state().serviceIds()).containsOnlyKeys("blog_web");
  }

  @Test
  void a_refusal_about_another_stacks_object_does_not_advise_that_stack() {
    var key = List.of(file("shop", "blog_key", "YQ=="));
    for (var request :
        List.of(
            SampleDeploys.of("shop", List.of(), key, List.of(), List.of(), false),
            deploy(spec("shop_web", mount("'Source':'blog_db_data'"))),
            deploy(spec("shop_web", "C.Configs=[{'ConfigName':'blog_conf','File':{'Name':'c'}}]")),
            deploy(spec("shop_web", "T.Networks=[{'Target':'blog_net'}]")))) {
      assertThatThrownBy(() -> ask(DEPLOYER, request))
          .hasMessageContaining("stack blog")
          .hasMessageNotContaining("--stack");
    }
  }

  @Test
  void other_stacks_are_out_of_reach_also_by_labels_and_names() {
    world.settle();
    refused(
        DEPLOYER,
        down("blog"),
        "ci may not deploy to stack blog",
        "`skep user add ci --stack blog --stack blog_db --stack shop --stack 'shop-pr-*'`");
    refused(DEPLOYER, new Remove(Service.KIND, "blog_web"), "blog");
    refused(DEPLOYER, new Remove(Secret.KIND, "external"), "in no stack");
    refused(DEPLOYER, update(spec("shop_web").withName("blog_web")), "stack blog");
    refused(DEPLOYER, new CreateService(spec("shop_web").withName("blog_api")), "shop_");
    refused(DEPLOYER, new CreateService(spec("shop_web").withLabels(new TreeMap<>())), "no stack");
    var task = world.state().all(Task.KIND).firstKey();
    refused(DEPLOYER, new ControlRequest.RestartTask(task), "stack blog");
    refused(DEPLOYER, new ControlRequest.RemoveNode("n1", true), "only an administrator");
    refused(
        DEPLOYER,
        new CreateNetwork(
            network("shop", "shop_b", ",'IPAMOptions':{'Configs':[{'Subnet':'192.0.2.0/24'}]}")),
        "a subnet");
    // A right guess of its data changes nothing, and must fail like a wrong one.
    for (var data : List.of("YQ==", "Yg==")) {
      var guess = file("blog", "blog_key", data);
      refused(
          DEPLOYER,
          SampleDeploys.of("shop", List.of(), List.of(guess), List.of(), List.of(), false),
          "secret blog_key");
    }
    ask(ADMIN, deploy(spec("shop_eu_web")));
    refused(DEPLOYER, new CreateFile(Secret.KIND, file("shop", "shop_eu_key", "YQ==")), "another");
  }

  @Test
  void what_an_administrator_has_deployed_stays_while_the_image_changes() {
    var fields =
        new ArrayList<>(
            List.of(
                BACKUP,
                "C.Secrets=[{'SecretName':'external','File':{'Name':'k'}}]",
                "T.Networks=[{'Target':'other'}]",
                "EndpointSpec={'Ports':[{'TargetPort':1,'PublishedPort':99,'SkepHostIPs':['127.0.0.1']}]}",
                "Labels={'skep.route.example.test/shop':'80'}",
                "C.Image='postgres:16'"));
    ask(ADMIN, deploy(spec("shop_db", fields.toArray(String[]::new))));
    fields.add("C.Image='postgres:17'");
    var next = spec("shop_db", fields.toArray(String[]::new));
    ask(DEPLOYER, deploy(next));
    ask(DEPLOYER, new CreateService(job(spec("shop_db", BACKUP, "C.Image='postgres:17'"))));

    for (var change :
        List.of(
            "EndpointSpec={'Ports':[{'TargetPort':1,'PublishedPort':99}]} -> --port 99",
            "Labels={'skep.route.example.test':'80'} -> --host example.test",
            BACKUP.replace("/mnt/b", "/etc/cron.d") + " -> backup settings",
            "C.Mounts=[{'Source':'shop_data','Target':'/d'}] -> backup settings",
            "C.Secrets=[{'SecretName':'shop_restic','File':{'Name':'k'}}] -> backups use")) {
      var parts = change.split(" -> ", -1);
      var all = Stream.concat(fields.stream(), Stream.of(parts[0])).toArray(String[]::new);
      refused(DEPLOYER, deploy(spec("shop_db", all)), parts[1]);
    }
    var password = Lookup.find(world.state(), Secret.KIND, "shop_restic");
    var other = file("shop", "shop_restic", "Yg==");
    refused(
        DEPLOYER,
        new UpdateFile(
            Secret.KIND, "shop_restic", password.version().index(), other, Optional.empty()),
        "backups use");
    refused(DEPLOYER, deploy(spec("shop-pr-1_db", "C.Image='postgres:17'")), "--image postgres");
  }

  @Test
  void a_port_of_an_administrator_may_lose_an_address_family_but_not_gain_one() {
    var port = "EndpointSpec={'Ports':[{'TargetPort':1,'PublishedPort':99,'SkepHostIPs':[%s]}]}";
    ask(ADMIN, deploy(spec("shop_web", port.formatted(""))));

    ask(DEPLOYER, deploy(spec("shop_web", port.formatted("'0.0.0.0'"))));

    refused(DEPLOYER, deploy(spec("shop_web", port.formatted(""))), "--port 99");
    refused(DEPLOYER, deploy(spec("shop_web", port.formatted("'::'"))), "--port 99");
  }

  @Test
  void a_privileged_service_passes_only_unchanged_and_lends_nothing() {
    ask(ADMIN, new CreateFile(Config.KIND, file("shop", "shop_script", "YQ==")));
    var script = "C.Configs=[{'ConfigName':'shop_script','File':{'Name':'s'}}]";
    var state = mount("'Source':'shop_state'");
    var agent = spec("shop_agent", PRIVILEGED, script, state, "C.Image='agent:1'");
    ask(ADMIN, deploy(agent, spec("shop_web")));
    world.settle();

    ask(DEPLOYER, deploy(agent, spec("shop_web", "C.Image='app:2'")));
    refused(
        DEPLOYER, deploy(spec("shop_agent", PRIVILEGED)), "SkepOptions.Privileged", "change it");
    var copied = mount("'Source':'shop_state','VolumeOptions':{'Labels':{'skep.standby':'5m'}}");
    refused(
        DEPLOYER,
        deploy(spec("shop_agent", PRIVILEGED, script, copied, "C.Image='agent:1'")),
        "change it");
    refused(DEPLOYER, update(spec("shop_agent")), "change it");
    refused(DEPLOYER, update(agent.withMode(ServiceMode.replicated(2))), "change it");
    refused(DEPLOYER, down("shop"), "remove it");
    refused(DEPLOYER, new CreateService(job(agent)), "SkepOptions.Privileged");
    refused(DEPLOYER, update(spec("shop_web", state)), "which service shop_agent mounts");
    refused(DEPLOYER, update(spec("shop_web", "C.Image='agent:1'")), "--image agent");
    var changed = List.of(file("shop", "shop_script", "Yg=="));
    refused(
        DEPLOYER,
        SampleDeploys.of("shop", List.of(), List.of(), changed, List.of(), false),
        "shop_script");
    assertThat(AccessRules.checkEntry(CI, world.state(), service("shop_agent"))).isPresent();

    ask(ADMIN, update(spec("shop_agent")));
    assertThat(AccessRules.checkEntry(CI, world.state(), service("shop_agent")))
        .as("its privileged task is still there")
        .isPresent();
  }

  @Test
  void volumes_keep_their_owner_and_only_those_of_previews_can_be_deleted() {
    var old = spec("shop_db", mount("'Source':'shop_old'"));
    ask(ADMIN, deploy(old));
    ask(DEPLOYER, down("shop"));
    ask(DEPLOYER, deploy(old, spec("shop_web", mount("'Source':'shop_new'"))));
    ask(DEPLOYER, deploy(spec("shop-pr-1_db", mount("'Source':'shop-pr-1_data'"))));
    assertThat(world.state().object(Volume.KIND, "shop_new").orElseThrow().labels())
        .containsOnly(Map.entry(Volume.OWNER_LABEL, "shop"), Map.entry(Volume.CLAIM_LABEL, "ci"));
    ask(DEPLOYER, down("shop"));
    ask(DEPLOYER, down("shop-pr-1"));

    ask(DEPLOYER, label("shop_new", "skep.standby", "off"));
    refused(DEPLOYER, label("shop_new", Volume.OWNER_LABEL, "blog"), "skep.owner");
    refused(DEPLOYER, label("shop_new", "skep.compose.kept-as", "shop_a=blog_db_data"), "kept-as");
    refused(DEPLOYER, label("blog_db_data", "skep.compose.project", "shop"), "stack blog");
    var bind = new VolumeSpec("", new TreeMap<>(Map.of("o", "bind")), new TreeMap<>());
    refused(DEPLOYER, new CreateVolume("shop_root", bind, Optional.empty()), "driver");
    refused(
        DEPLOYER,
        new ControlRequest.SetVolumeHome("shop_new", "n1", Optional.empty(), true),
        "home");
    refused(DEPLOYER, new RemoveVolume("shop_new"), "delete the data");
    refused(DEPLOYER, new RemoveVolume("shop_old"), "delete the data");
    refused(DEPLOYER, new RemoveVolume("unrecorded"), "administrators");
    ask(DEPLOYER, new RemoveVolume("shop-pr-1_data"));
    assertThat(world.state().all(Volume.KIND)).doesNotContainKey("shop-pr-1_data");
  }

  @Test
  void pushed_names_have_owners() {
    refused(DEPLOYER, push("blog-web", 'c'), "which service blog_web runs");
    refused(DEPLOYER, push("postgres:16", 'c'), "--image postgres");
    ask(ADMIN, push("shop-tool", 'd'));
    refused(DEPLOYER, push("shop-tool", 'c'), "somebody else");
    refused(DEPLOYER, new ControlRequest.UntagImage("shop-tool", "", true), "somebody else");

    ask(ADMIN, push("myapp", 'e'));
    ask(ADMIN, deploy(spec("shop_web", "C.Image='myapp'")));
    ask(DEPLOYER, push("myapp", 'f'));
    ask(DEPLOYER, deploy(spec("shop_web", "C.Image='myapp'")));
    ask(DEPLOYER, new RollBack("shop", true, 1, Duration.ZERO, false, false));

    var shown = Owners.images(CI, world.state());
    assertThat(world.state().all(PushedImage.KIND).values().stream().map(shown))
        .filteredOn(image -> !image.variants().getFirst().config().isEmpty())
        .extracting(PushedImage::name)
        .containsExactly("myapp:latest", "myapp:latest");
  }

  @Test
  void a_deployers_image_gets_no_rights_of_an_administrator() {
    ask(DEPLOYER, push("app:1", 'c'));
    ask(DEPLOYER, push("shop-web", 'd'));
    refused(ADMIN, deploy(spec("mail_web")), "which ci has pushed");
    ask(ADMIN, deploy(spec("mail_web", "C.Image='shop-web'")));
    var privileged = spec("shop_web", "C.Image='shop-web'", PRIVILEGED);
    refused(ADMIN, deploy(privileged), "which ci has pushed");
    ask(ADMIN, push("shop-web", 'd'));
    ask(ADMIN, deploy(privileged));
  }

  @Test
  void changes_by_command_are_not_kept_when_a_service_becomes_privileged() {
    ask(ADMIN, deploy(spec("shop_web")));
    var env = "C.Env=['LD_PRELOAD=/x']";
    ask(DEPLOYER, update(spec("shop_web", env)));
    var kept = service("shop_web").spec().setByCommand();

    refused(ADMIN, deploy(spec("shop_web", env, PRIVILEGED).withSetByCommand(kept)), "--reset");
    ask(ADMIN, deploy(spec("shop_web", PRIVILEGED)));
  }

  private DeployStack project(Map<String, String> set, String source, ServiceSpec spec) {
    var versions = new TreeMap<String, Version>();
    world.state().services().values().stream()
        .filter(service -> service.stack().equals("shop"))
        .forEach(service -> versions.put(service.name(), service.version()));
    var sources = List.of(new ServicesSource(List.of(spec.name()), source));
    var change =
        new ProjectChange(
            Optional.empty(), versions, new TreeMap<>(set), List.of(), sources, new TreeMap<>());
    return new DeployStack(
        "shop",
        List.of(),
        List.of(),
        List.of(),
        List.of(spec),
        false,
        List.of(),
        Optional.of(change),
        Optional.empty(),
        SampleDeploys.TERMS);
  }

  private Map<String, String> authors() {
    return world.state().object(ProjectVariables.KIND, "shop").orElseThrow().authors();
  }

  @Test
  void variables_and_sources_remember_their_deployer() {
    var plain = spec("shop_web");
    var open = spec("shop_web", "EndpointSpec={'Ports':[{'TargetPort':1,'PublishedPort':22}]}");
    ask(ADMIN, project(Map.of("A", "1", "B", "1"), "one", plain));
    ask(DEPLOYER, project(Map.of("A", "1", "B", "2", "C", "3"), "two", plain));
    assertThat(authors()).containsOnlyKeys("B", "C");

    ask(ADMIN, project(Map.of("B", "2"), "three", plain));
    assertThat(authors()).containsOnlyKeys("C");
    refused(ADMIN, project(Map.of("A", "2"), "four", open), "ci has deployed the files", "port 22");

    ask(ADMIN, project(Map.of(), "three", plain));
    ask(ADMIN, project(Map.of("A", "2"), "four", open));
  }
}
