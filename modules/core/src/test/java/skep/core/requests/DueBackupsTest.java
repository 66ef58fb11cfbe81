package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.core.access.ListedLabels;
import skep.core.requests.ControlRequest.CreateService;
import skep.core.requests.ControlRequest.Remove;
import skep.core.requests.ControlRequest.RollBack;
import skep.core.requests.ControlRequest.UpdateVolume;
import skep.core.volumes.BackupRuns;
import skep.core.volumes.VolumeFacts;
import skep.model.BackupPlan;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.Volume;
import skep.model.VolumeBackup;
import skep.spec.BackupOptions;
import skep.spec.ProjectData;

/// A deployer cannot make a service use a volume without that volume's backups.
/// `DeployerBackupsTest` checks this rule for each API route.
final class DueBackupsTest extends DeployerFixture {
  private static final String SETTINGS =
      "'skep.compose.backup.repo':'/mnt/b','skep.compose.backup.password-secret':'shop_restic','skep.compose.backup.schedule':'0 3 * * *'";
  private static final String PROJECT = "Labels={" + SETTINGS + "}";
  private static final String DATA = mount("'Source':'shop_data'");
  private static final String LOST = "volume shop_data without its backup settings";

  private void deployed(ServiceSpec... specs) {
    ask(ADMIN, deploy(specs));
    ask(ADMIN, label("shop_data", Volume.OWNER_LABEL, "shop"));
    world.settle();
  }

  /// Runs the leader's backup scheduler, and returns the stored plan of `shop_data`.
  private Optional<BackupPlan> plan() {
    new BackupRuns(new VolumeFacts(world.state()), world.now(), () -> "run")
        .changes()
        .forEach(world::put);
    return world.state().object(VolumeBackup.KIND, "shop_data").flatMap(VolumeBackup::plan);
  }

  static List<String> everyLabel() {
    return ListedLabels.all();
  }

  @ParameterizedTest
  @MethodSource("everyLabel")
  void no_label_ends_or_hides_the_backups(String label) {
    deployed(spec("shop_db", PROJECT, DATA));
    var plan = plan();
    assertThat(plan.flatMap(BackupPlan::schedule)).isPresent();
    for (var value : List.of("true", "off", "1", "shop", "shop-pr-1", "shop_data", "shop_db")) {
      var pair = "'%s':'%s'".formatted(label, value);
      var onMount = mount("'Source':'shop_data','VolumeOptions':{'Labels':{%s}}".formatted(pair));
      var requests = new ArrayList<ControlRequest>();
      requests.add(label("shop_data", label, value));
      requests.add(new UpdateVolume("shop_data", new TreeMap<>(), List.of(label)));
      requests.add(deploy(spec("shop_db", "Labels={%s,%s}".formatted(SETTINGS, pair), DATA)));
      requests.add(deploy(spec("shop_db", "Labels={%s}".formatted(pair), DATA)));
      requests.add(deploy(spec("shop_db", PROJECT, "C.Labels={%s}".formatted(pair), DATA)));
      requests.add(deploy(spec("shop_db", PROJECT, onMount)));
      for (var request : requests) {
        try {
          ask(DEPLOYER, request);
        } catch (ControlException _) {
          continue;
        }
        assertThat(plan()).as("%s", request).isEqualTo(plan);
        assertThat(ProjectData.of(List.of(service("shop_db").spec()), List.of()).items())
            .as("%s", request)
            .allMatch(item -> item.coverage() == ProjectData.DataCoverage.SCHEDULED);
      }
    }
  }

  @Test
  void a_removed_service_returns_only_with_its_backups() {
    var yearly = PROJECT.replace("0 3 * * *", "@yearly");
    deployed(spec("shop_db", PROJECT, DATA), spec("shop_web", PROJECT), spec("shop_old", yearly));
    ask(DEPLOYER, new Remove(Service.KIND, "shop_db"));
    assertThat(plan().flatMap(BackupPlan::schedule)).isEmpty();

    refused(DEPLOYER, new CreateService(spec("shop_db", DATA)), LOST, "`skep up -p shop`");
    refused(DEPLOYER, deploy(spec("shop_renamed", DATA)), LOST);
    refused(DEPLOYER, deploy(spec("shop-pr-1_db", DATA)), LOST);
    refused(DEPLOYER, deploy(spec("shop_db", yearly, DATA)), LOST);
    refused(DEPLOYER, new CreateService(job(spec("shop_db", DATA))), LOST);
    var forget =
        new UpdateVolume("shop_data", new TreeMap<>(), List.of("skep.compose.backups-due"));
    refused(DEPLOYER, forget, "only an administrator");
    ask(DEPLOYER, deploy(spec("shop_reader", mount("'Source':'shop_data','ReadOnly':true"))));
    refused(DEPLOYER, deploy(spec("shop_reader", DATA)), LOST);

    ask(DEPLOYER, deploy(spec("shop_db", PROJECT, DATA)));
    assertThat(plan().flatMap(BackupPlan::schedule)).isPresent();
  }

  @Test
  void what_an_administrator_has_taken_out_of_backups_stays_deployable() {
    deployed(spec("shop_db", PROJECT, DATA));
    assertThat(plan()).isPresent();
    ask(ADMIN, down("shop"));
    refused(DEPLOYER, deploy(spec("shop_db", DATA)), LOST);

    ask(ADMIN, deploy(spec("shop_db", DATA)));
    ask(DEPLOYER, down("shop"));
    ask(DEPLOYER, deploy(spec("shop_db", DATA)));
  }

  @Test
  void the_last_service_with_the_settings_stays_while_another_writes_the_volume() {
    deployed(spec("shop_db", BACKUP), spec("shop_web", DATA));
    ask(DEPLOYER, new CreateService(job(spec("shop_db", BACKUP))));

    refused(DEPLOYER, new Remove(Service.KIND, "shop_db"), "service shop_web", LOST);
    ask(DEPLOYER, new Remove(Service.KIND, "shop_web"));
    ask(DEPLOYER, new Remove(Service.KIND, "shop_db"));
    ask(DEPLOYER, new Remove(Service.KIND, "shop_db-run-1"));
  }

  @Test
  void a_rollback_to_a_release_without_backups_keeps_them() {
    deployed(spec("shop_db", DATA));
    deployed(spec("shop_db", PROJECT, DATA, "C.Env=['A=1']"));
    ask(DEPLOYER, deploy(spec("shop_db", PROJECT, DATA, "C.Env=['A=2']")));

    ask(DEPLOYER, new RollBack("shop", true, 1, Duration.ZERO, false, false));
    assertThat(plan().flatMap(BackupPlan::schedule)).isPresent();
  }

  @Test
  void the_volumes_of_slots_keep_their_backups_over_a_stop() {
    var slots = mount("'Source':'shop_data{{.Task.Slot}}'");
    var db = spec("shop_db", PROJECT, slots);
    ask(ADMIN, deploy(db));
    ask(ADMIN, label("shop_data1", Volume.OWNER_LABEL, "shop"));
    ask(DEPLOYER, update(db.withMode(ServiceMode.replicated(0))));
    ask(DEPLOYER, update(db));
    ask(DEPLOYER, update(db.withMode(ServiceMode.replicated(0))));

    ask(DEPLOYER, new Remove(Service.KIND, "shop_db"));
    refused(DEPLOYER, deploy(spec("shop_db", slots)), "volume shop_data1 without");
  }

  @Test
  void a_schedule_by_command_covers_the_volumes_of_the_same_task() {
    var both =
        "C.Mounts=[{'Source':'shop_data','Target':'/d'},{'Source':'shop_wal','Target':'/w'}]";
    deployed(spec("shop_db", both));
    var flags = Map.of("repo", "/b", "password-secret", "shop_restic", "schedule", "@daily");
    var plan = BackupOptions.ofFlags(flags).plan();
    world.put(VolumeBackup.of("shop_data").withPlan(Optional.of(plan)));

    refused(DEPLOYER, label("shop_wal", Volume.SCRATCH_LABEL, "true"), "volume shop_wal without");
    refused(DEPLOYER, deploy(spec("shop_db", mount("'Source':'shop_wal'"))), "shop_wal without");
    ask(DEPLOYER, down("shop"));
    ask(DEPLOYER, deploy(spec("shop_db", both)));
  }

  @Test
  void a_command_that_verifies_ends_only_with_its_service() {
    var verified =
        "Labels={%s,'skep.compose.backup.verify-command':'true','skep.compose.backup.service':'shop_db'}"
            .formatted(SETTINGS);
    deployed(spec("shop_db", verified, DATA), spec("shop_web", PROJECT, DATA));

    refused(DEPLOYER, deploy(spec("shop_db", PROJECT, DATA)), "verify-command");
    ask(DEPLOYER, new Remove(Service.KIND, "shop_db"));
  }
}
