package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.architecture.OwnersTest.calls;
import static skep.architecture.OwnersTest.code;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.architecture.OwnersTest.StoredForm;

/// Only `RolloutState` reads the stored forms of a rollout, and only `Trials` fetches them for it.
/// Naming a kind to remove or to measure its objects is no read.
final class RolloutOwnersTest {
  private static final String SERVICE = "skep.model.Service";
  private static final String STATE = "skep.model.RolloutState";
  private static final String STATES =
      "UPDATING|PAUSED|COMPLETED|ROLLING_BACK|ROLLBACK_PAUSED|ROLLED_BACK";

  private static List<StoredForm> forms() {
    return List.of(
        new StoredForm("a service's hold", "RolloutState", readers(SERVICE, "hold")),
        new StoredForm(
            "the state of an update",
            "RolloutState",
            readers(SERVICE + "$UpdateStatus", "isPaused|isActive")),
        new StoredForm(
            "the constants for the states of an update",
            "Service",
            code(
                "UpdateStatus\\.(%s|\\*)(?!\\w)|\"rollback_(started|paused|completed)\""
                    .formatted(STATES),
                "UpdateStatus.",
                "\"rollback_")),
        new StoredForm(
            "the stored canaries and trials",
            "Trials",
            code(
                "\\b(object|all|ids|find|get)\\((\\w+, )?(Canary|Trial)\\.KIND",
                "y.KIND",
                "l.KIND")),
        new StoredForm(
            "the kinds of an update's status text",
            "RolloutState",
            calls("skep.model.StatusTexts", "isCanary|isAutomaticRollback|isStopsFirst")),
        new StoredForm(
            "what only managers know of a rollout",
            "ManagedRollout",
            calls(STATE, "canary|trial|comparison|serving|specsInUse").stream()
                .filter(name -> !name.equals("RolloutState"))
                .toList()),
        new StoredForm("the whole state's factory", "Trials", calls(STATE, "of")));
  }

  /// The type that declares a form and its generated builder only carry it.
  private static List<String> readers(String type, String methods) {
    var declaring = type.replaceAll(".*\\.|\\$.*", "");
    var builder = type.replaceAll(".*[.$]", "") + "Builder";
    return calls(type, methods).stream()
        .filter(name -> !name.equals(declaring) && !name.equals(builder))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("forms")
  void only_its_owner_reads(StoredForm form) {
    assertThat(form.readers()).as("classes that read %s", form).containsOnly(form.owner());
  }

  /// A class that gets the text could search it, so a new one has to be listed here.
  @Test
  void other_classes_only_show_or_copy_the_status_text() {
    assertThat(readers(SERVICE + "$UpdateStatus", "message"))
        .containsExactlyInAnyOrder(
            "RolloutState",
            "ConvergenceWait",
            "NoticeReconciler",
            "PrettyService",
            "ServiceHealth",
            "UpdateProgress");
    assertThat(readers("skep.health.ServiceHealth", "updateMessage"))
        .containsExactlyInAnyOrder("CauseText", "RolloutText", "ServiceWhy");
  }
}
