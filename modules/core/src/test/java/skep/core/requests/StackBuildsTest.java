package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.core.access.Caller;
import skep.core.access.ImageNames;
import skep.core.deployments.VisitorTerms;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.requests.ControlRequest.DeployTerms;
import skep.core.requests.ControlRequest.PushImage;
import skep.core.requests.ControlRequest.UntagImage;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.PushedImage;
import skep.model.PushedImage.StackBuild;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;

/// The name of a build belongs to its stack.
class StackBuildsTest extends DeployerFixture {
  private static final String SHARED = "acme/shop:latest";
  private static final List<String> NAMES =
      List.of(
          SHARED,
          "postgres:16",
          "blog-web:latest",
          "shop-web:latest",
          "earlier:latest",
          "unused:1");
  private static final List<String> OTHERS =
      List.of("shop", "jobs", "db", "blog", "old", "new", "");

  static IntStream seeds() {
    return IntStream.range(0, 4);
  }

  static IntStream moreSeeds() {
    return IntStream.range(4, 30);
  }

  private static PushImage build(String stack, String name, char digit) {
    var image = push(name, digit).image().withBuiltTags(List.of(name));
    return new PushImage(
        image.withBuilds(stack.isEmpty() ? List.of() : List.of(new StackBuild(stack, name))),
        true,
        true);
  }

  private static String reference(String name, char digit) {
    return push(name, digit).image().reference();
  }

  private static DeployStack up(String service, String image, String... named) {
    var plain = deploy(spec(service, "C.Image='%s'".formatted(image)));
    var terms =
        new DeployTerms(
            Optional.empty(),
            false,
            false,
            List.of(),
            Optional.empty(),
            VisitorTerms.NONE,
            false,
            List.of(named),
            false);
    return new DeployStack(
        plain.stack(),
        List.of(),
        List.of(),
        List.of(),
        plain.services(),
        false,
        List.of(),
        Optional.empty(),
        Optional.empty(),
        terms);
  }

  /// Handles the request, and then lets image names follow their services, as the leader's loop
  /// does.
  private void askAndFollow(Caller caller, ControlRequest request) {
    var before = world.state();
    ask(caller, request);
    var draft = new Draft(world.state());
    world.state().services().values().forEach(draft::put);
    ImageRules.followServices(before, draft, world.now());
    world.commit(draft);
  }

  private Optional<String> meant(String stack, String name) {
    return new ImageNames(world.state(), stack).findShared(name, true).map(PushedImage::id);
  }

  /// Returns the image that each name resolves to in each other stack, and the specs of those
  /// stacks' services.
  private Map<String, Object> ofOthers(boolean onlyIfRun) {
    var all = new TreeMap<String, Object>();
    for (var stack : OTHERS) {
      NAMES.stream()
          .filter(name -> !onlyIfRun || !name.equals("unused:1"))
          .forEach(name -> all.put(stack + " " + name, meant(stack, name)));
    }
    world.state().services().values().stream()
        .filter(service -> OTHERS.contains(service.stack()))
        .forEach(service -> all.put(service.name(), service.spec()));
    return all;
  }

  /// With the grant `--image '*'`, the key may also push a name that nobody uses to the whole
  /// swarm.
  @ParameterizedTest
  @MethodSource("seeds")
  void no_key_for_previews_changes_which_image_another_project_runs(int seed) {
    boolean hasAllImages = seed % 2 == 0;
    var grants =
        new UserGrants(
            List.of("shop-pr-*"),
            List.of(),
            hasAllImages ? List.of("*") : List.of(),
            List.of(),
            List.of());
    var user = new User("pr", Version.NONE, Instant.EPOCH, UserRole.DEPLOY, List.of(), grants);
    world.put(user);
    ask(ADMIN, build("shop", SHARED, '1'));
    ask(ADMIN, up("shop_web", SHARED));
    ask(ADMIN, build("shop", "shop-web:latest", '2'));
    ask(ADMIN, up("jobs_worker", reference("shop-web:latest", '2')));
    ask(ADMIN, up("db_db", "postgres:16"));
    ask(ADMIN, build("", "earlier:latest", '3'));
    ask(ADMIN, up("old_web", "earlier:latest"));
    ask(ADMIN, up("shop-pr-1_web", "earlier:latest"));
    var before = ofOthers(hasAllImages);

    var random = new Random(seed);
    int accepted = 0;
    for (int step = 0; step < 200; step++) {
      var name = NAMES.get(random.nextInt(NAMES.size()));
      var stack = List.of("shop-pr-1", "shop-pr-1", "shop-pr-2", "shop", "").get(random.nextInt(5));
      var service = (stack.isEmpty() ? "shop-pr-2" : stack) + "_web";
      char digit = "123bcd".charAt(random.nextInt(6));
      var image = reference(name, digit);
      ControlRequest request =
          switch (random.nextInt(9)) {
            case 0 -> push(name, digit);
            case 1 -> build(stack, name, digit);
            case 2 -> new PushImage(build(stack, name, digit).image(), true, false);
            case 3 -> up(service, image, image);
            case 4 -> up(service, image);
            case 5 -> up(service, name, image);
            case 6 -> new UntagImage(name, stack, true);
            case 7 -> new UntagImage(PushedImage.idIn(image).orElseThrow(), stack, true);
            default -> down(stack.isEmpty() ? "shop-pr-2" : stack);
          };
      try {
        askAndFollow(new Caller(Optional.of(user)), request);
        accepted++;
      } catch (ControlException _) {
        // A refusal changes nothing.
      }
      assertThat(ofOthers(hasAllImages)).as("step %d: %s", step, request).isEqualTo(before);
    }
    assertThat(accepted).isGreaterThan(20);
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("moreSeeds")
  void more_seeds(int seed) {
    no_key_for_previews_changes_which_image_another_project_runs(seed);
  }

  @Test
  void a_build_does_not_take_the_name_that_a_privileged_service_of_its_stack_runs() {
    ask(ADMIN, deploy(spec("shop_agent", "C.Image='agent:1'", PRIVILEGED)));

    refused(DEPLOYER, build("shop", "agent:2", 'c'), "which service shop_agent runs");
    ask(DEPLOYER, build("shop-pr-1", "agent:2", 'c'));
  }

  @Test
  void
      a_name_of_an_earlier_version_gives_way_to_the_next_build_and_goes_with_that_of_the_last_copy() {
    ask(ADMIN, build("", SHARED, '1'));
    ask(ADMIN, up("shop_web", SHARED));
    ask(ADMIN, up("staging_web", SHARED));

    ask(DEPLOYER, new PushImage(build("shop", SHARED, '2').image(), true, false));
    askAndFollow(DEPLOYER, up("shop_web", reference(SHARED, '2'), reference(SHARED, '2')));
    ask(ADMIN, up("staging_web", SHARED));

    assertThat(new ImageNames(world.state(), "").ofSwarm(SHARED)).isPresent();
    assertThat(meant("shop", SHARED)).isEqualTo(PushedImage.idIn(reference(SHARED, '2')));
    assertThat(service("staging_web").spec().taskTemplate().containerSpec().image())
        .isEqualTo(reference(SHARED, '1'));

    askAndFollow(ADMIN, up("staging_web", SHARED, reference(SHARED, '1')));
    assertThat(new ImageNames(world.state(), "").ofSwarm(SHARED)).isEmpty();
  }

  @Test
  void an_administrator_gets_no_build_by_a_name_that_two_projects_have() {
    ask(ADMIN, build("wiki", SHARED, '1'));
    assertThat(meant("new", SHARED)).isPresent();
    assertThat(new ImageNames(world.state(), "new").findShared(SHARED, false)).isEmpty();

    ask(ADMIN, build("wiki-staging", SHARED, '2'));

    assertThat(meant("new", SHARED)).isEmpty();
  }
}
