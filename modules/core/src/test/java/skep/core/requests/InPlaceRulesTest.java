package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.access.AccessRules;
import skep.core.deployments.VisitorTerms;
import skep.core.images.HostPins;
import skep.core.requests.ControlRequest.CreateService;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.requests.ControlRequest.DeployTerms;
import skep.core.requests.ControlRequest.RollBack;
import skep.core.volumes.InPlaceVolumes;
import skep.model.ClusterObject.Version;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StackOrigin.FileSelection;
import skep.model.StackOrigin.InPlaceSite;
import skep.model.StackOrigin.OriginLocation;
import skep.protocol.ProjectChange;

/// What the leader lets happen to `shop`, which runs in place.
class InPlaceRulesTest extends DeployerFixture {
  private static final InPlaceSite SITE = new InPlaceSite("n1", "n1", "/srv/shop");
  private static final InPlaceSite MOVED = new InPlaceSite("n1", "n1", "/opt/shop");

  private static ServiceSpec at(InPlaceSite site, String name) {
    return spec(
        name,
        "Labels={'skep.compose':'true','skep.compose.in-place':'%s'}".formatted(site.directory()),
        "T.Placement.Constraints=['%s']".formatted(site.constraint()));
  }

  private static DeployStack up(
      Optional<InPlaceSite> site, boolean changesSite, ServiceSpec... specs) {
    var origin =
        new StackOrigin(
            "shop",
            Version.NONE,
            Instant.EPOCH,
            new OriginLocation("h/shop", "", "", ""),
            new FileSelection(List.of(), List.of(), List.of()),
            Optional.empty(),
            site,
            Optional.empty());
    return request(Optional.empty(), Optional.of(origin), changesSite, specs);
  }

  private static DeployStack request(
      Optional<ProjectChange> project,
      Optional<StackOrigin> origin,
      boolean changesSite,
      ServiceSpec... specs) {
    var terms =
        new DeployTerms(
            Optional.empty(),
            false,
            changesSite,
            List.of(),
            Optional.empty(),
            VisitorTerms.NONE,
            false,
            List.of(),
            false);
    return new DeployStack(
        "shop",
        List.of(),
        List.of(),
        List.of(),
        List.of(specs),
        false,
        List.of(),
        project,
        origin,
        terms);
  }

  private static DeployStack forget() {
    return request(Optional.empty(), Optional.empty(), true);
  }

  private void deployInPlace() {
    ask(ADMIN, up(Optional.of(SITE), false, at(SITE, "shop_web"), at(SITE, "shop_db")));
  }

  private void conflicts(ControlRequest request, String text) {
    assertThatThrownBy(() -> ask(ADMIN, request)).hasMessageContaining(text);
  }

  @Test
  void only_a_service_that_runs_in_place_gets_an_image_by_its_id() {
    var image = HostPins.of("web:1", "sha256:" + "a".repeat(64));
    UnaryOperator<ServiceSpec> pinned =
        it -> it.withTaskTemplate(it.taskTemplate().withImage(image));

    conflicts(deploy(pinned.apply(spec("shop_web"))), "its image is that of one host");
    ask(ADMIN, up(Optional.of(SITE), false, pinned.apply(at(SITE, "shop_web"))));
  }

  @Test
  void files_from_elsewhere_are_refused_also_while_it_is_down() {
    deployInPlace();
    ask(ADMIN, down("shop"));
    var elsewhere =
        "runs in place, in /srv/shop on n1, and this deployment does not come from there";

    conflicts(deploy(spec("shop_web")), elsewhere);
    conflicts(up(Optional.empty(), false, spec("shop_web")), elsewhere);
    conflicts(up(Optional.of(MOVED), false, at(MOVED, "shop_web")), elsewhere);

    ask(ADMIN, forget());
    ask(ADMIN, deploy(spec("shop_web")));
  }

  @Test
  void no_single_service_leaves_the_site() {
    deployInPlace();
    var web = at(SITE, "shop_web");

    conflicts(update(spec("shop_web")), "service shop_web would not");
    conflicts(update(spec("shop_web").withLabels(web.labels())), "service shop_web would not");
    conflicts(new CreateService(spec("shop_new")), "service shop_new would not");
    conflicts(up(Optional.of(MOVED), true, at(MOVED, "shop_web")), "service shop_db would not");
    conflicts(forget(), "would run in place, and stack shop does not");

    ask(ADMIN, up(Optional.empty(), true, spec("shop_web"), spec("shop_db")));
    conflicts(
        new RollBack("shop", true, 1, Duration.ZERO, false, false),
        "would run in place, and stack shop does not");
  }

  @Test
  void commands_without_files_work_from_anywhere() {
    deployInPlace();
    var web = at(SITE, "shop_web");
    ask(ADMIN, update(web.withMode(ServiceMode.replicated(2))));
    ask(ADMIN, new RollBack("shop_web", false, 1, Duration.ZERO, false, false));
    ask(ADMIN, new CreateService(job(web)));
    var read = new TreeMap<String, Version>();
    List.of("shop_web", "shop_db").forEach(name -> read.put(name, service(name).version()));
    var change =
        new ProjectChange(
            Optional.empty(),
            read,
            new TreeMap<>(Map.of("A", "1")),
            List.of(),
            List.of(),
            new TreeMap<>());
    var next = web.withTaskTemplate(web.taskTemplate().withImage("app:2"));

    ask(ADMIN, request(Optional.of(change), Optional.empty(), false, next));

    assertThat(service("shop_web").taskSpec().containerSpec().image()).isEqualTo("app:2");
    assertThat(StackOrigins.current(world.state()).getFirst().inPlace()).contains(SITE);
  }

  @Test
  void deployers_can_neither_make_nor_touch_it() {
    refused(DEPLOYER, up(Optional.of(SITE), false), "which runs in place");
    refused(DEPLOYER, deploy(at(SITE, "shop_web")), "skep.compose.in-place");
    deployInPlace();

    refused(DEPLOYER, update(at(SITE, "shop_web").withMode(ServiceMode.replicated(2))), "in place");
    refused(DEPLOYER, new CreateService(spec("shop_new")), "in place");
    refused(DEPLOYER, new CreateService(job(spec("shop_web"))), "in place");
    refused(DEPLOYER, down("shop"), "in place");
    assertThat(AccessRules.checkEntry(CI, world.state(), service("shop_web"))).isPresent();

    ask(ADMIN, down("shop"));
    refused(DEPLOYER, forget(), "which runs in place");
    refused(DEPLOYER, up(Optional.empty(), true, spec("shop_web")), "which runs in place");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/srv/shop/db", "/home/a b/--x", "/root/größe"})
  void the_name_of_a_volume_tells_its_directory(String directory) {
    var name = InPlaceVolumes.name(directory);

    assertThat(name).matches(VolumeRequests.NAME);
    assertThat(InPlaceVolumes.directory(name)).contains(directory);
    assertThat(InPlaceVolumes.directory("in-place_data")).isEmpty();
  }
}
