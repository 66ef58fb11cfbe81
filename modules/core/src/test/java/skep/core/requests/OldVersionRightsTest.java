package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest.CreateFile;
import skep.core.requests.ControlRequest.Remove;
import skep.model.Canary;
import skep.model.CanaryRule;
import skep.model.DeployHold;
import skep.model.Network;
import skep.model.NodeDescription.EngineDescription;
import skep.model.Service.UpdateStatus;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.Secret;
import skep.model.TrialBuilder;

/// A deployer cannot take what only the old version of another project's service uses.
@ParameterizedClass
@EnumSource(OldVersionRightsTest.Form.class)
class OldVersionRightsTest extends DeployerFixture {
  private static final String SECRET =
      "C.Secrets=[{'SecretName':'shop_key','File':{'Name':'key'}}]";
  private static final String CONFIG =
      "C.Configs=[{'ConfigName':'shop_conf','File':{'Name':'/conf'}}]";

  /// What keeps the old version in use. Only `PAUSED_WITH_OLD_TASK` has a task of it.
  enum Form {
    HOLD,
    CANARY,
    ROLLING,
    PAUSED_TRIAL,
    PAUSED_WITH_OLD_TASK,
    NONE
  }

  private final Form form;

  OldVersionRightsTest(Form form) {
    this.form = form;
  }

  /// Deploys `bank_web` with these fields, and then a version without them.
  private void oldVersionHas(String... fields) {
    ask(ADMIN, deploy(spec("bank_web", fields)));
    if (form == Form.PAUSED_WITH_OLD_TASK) {
      world.run();
    }
    var old = service("bank_web");
    ask(ADMIN, deploy(spec("bank_web", "C.Image='app:2'")));
    var web = service("bank_web");
    var updating = UpdateStatus.updating(world.now(), 1);
    var paused = web.withUpdateStatus(Optional.of(updating.paused("update paused")));
    var version = web.specVersion();
    switch (form) {
      case HOLD -> {
        var serving = Optional.of(old.spec());
        var hold = new DeployHold(serving, old.specVersion(), version, 0, Optional.empty());
        world.put(web.withHold(Optional.of(hold)));
      }
      case CANARY -> world.put(Canary.begun(web, CanaryRule.parse("5m"), world.now()));
      case ROLLING -> world.put(web.withUpdateStatus(Optional.of(updating)));
      case PAUSED_TRIAL ->
          world.put(
              paused,
              TrialBuilder.builder()
                  .id(web.id())
                  .updatedAt(world.now())
                  .stack("bank")
                  .specVersion(version)
                  .previousServes(true)
                  .build());
      case PAUSED_WITH_OLD_TASK -> world.put(paused);
      case NONE -> {}
    }
  }

  /// The request is allowed once no old version is in use.
  private void guarded(ControlRequest request, String text) {
    if (form == Form.NONE) {
      assertThatCode(() -> ask(DEPLOYER, request)).doesNotThrowAnyException();
    } else {
      refused(DEPLOYER, request, text);
    }
  }

  @Test
  void its_volume() {
    oldVersionHas(mount("'Source':'shop_ledger'"));

    guarded(deploy(spec("shop_web", mount("'Source':'shop_ledger'"))), "volume shop_ledger");
  }

  @Test
  void its_secret() {
    ask(ADMIN, new CreateFile(Secret.KIND, file("shop", "shop_key", "YQ==")));
    oldVersionHas(SECRET);

    guarded(deploy(spec("shop_web", SECRET)), "secret shop_key, which others or backups use");
  }

  @Test
  void its_config() {
    ask(ADMIN, new CreateFile(Config.KIND, file("shop", "shop_conf", "YQ==")));
    oldVersionHas(CONFIG);

    guarded(deploy(spec("shop_web", CONFIG)), "config shop_conf, which others or backups use");
  }

  @Test
  void the_removal_of_its_secret() {
    ask(ADMIN, new CreateFile(Secret.KIND, file("shop", "shop_key", "YQ==")));
    oldVersionHas(SECRET);

    guarded(new Remove(Secret.KIND, "shop_key"), "secret shop_key, which service bank_web uses");
  }

  @Test
  void the_removal_of_its_network() {
    oldVersionHas("T.Networks=[{'Target':'shop_net'}]");
    var removal = new Remove(Network.KIND, "shop_net");

    if (form == Form.HOLD) {
      // A hold keeps its networks from administrators too.
      assertThatCode(() -> ask(DEPLOYER, removal)).hasMessageContaining("in use by service");
    } else {
      guarded(removal, "network shop_net, which service bank_web uses");
    }
  }

  @Test
  void its_alias() {
    var alias = "T.Networks=[{'Target':'shared','Aliases':['ledger']}]";
    oldVersionHas(alias);

    guarded(deploy(spec("shop_web", alias)), "a name of another stack's service");
  }

  @Test
  void its_route() {
    var route = "Labels={'skep.route.bank.all.test':'80'}";
    oldVersionHas(route);
    var request = deploy(spec("shop_web", route));

    if (form == Form.PAUSED_WITH_OLD_TASK) {
      // The old task has no routes of its own, and only a request brings back the old labels.
      assertThatCode(() -> ask(DEPLOYER, request)).doesNotThrowAnyException();
    } else {
      guarded(request, "overlaps a route of bank_web");
    }
  }

  @Test
  void a_part_of_its_writable_mount_on_an_old_engine() {
    var node = World.node("n1");
    var engine = new EngineDescription("20.10.24", new TreeMap<>(), List.of());
    world.put(node.withDescription(node.description().withEngine(engine)));
    oldVersionHas(mount("'Source':'shop_files'"));
    var labels = "'skep.files.path':'./data','skep.files.subpath':'sub'";
    var part = mount("'Source':'shop_files','VolumeOptions':{'Labels':{%s}}".formatted(labels));

    guarded(deploy(spec("shop_web", part)), "inside a writable mount of volume shop_files");
  }

  @Test
  void the_name_of_its_image() {
    oldVersionHas("C.Image='shop-tool'");

    guarded(push("shop-tool", 'c'), "which service bank_web runs");
  }
}
