package skep.lab;

import java.util.List;
import java.util.Set;
import skep.lab.GeneratedProject.Step;
import skep.lab.ProjectRunner.Fact;
import skep.lab.ProjectRunner.Tool;

/// What the probe sees of one row of the table of differences in `docs/start/from-compose.md`.
///
/// @param row the beginning of its first cell
/// @param key a text that the Compose file has wherever this difference occurs
/// @param underCompose a regular expression for the facts that only Compose has
/// @param underSkep the same for skep
record IntendedDifference(
    String row, String key, Set<Step> steps, String underCompose, String underSkep) {
  static final List<IntendedDifference> ALL =
      List.of(
          new IntendedDifference(
              "an alias in `links`",
              Set.of(Step.values()),
              "(app|db|side): name db-link",
              "(app|db|side): name db-link db"),
          new IntendedDifference(
              "the address of another service that connects by name",
              Set.of(Step.values()),
              "(app|side): address that db sees is its own",
              ""),
          new IntendedDifference(
              "files outside volumes",
              // `restart: true` restarts the dependents of a changed database.
              Set.of(Step.RESTART, Step.REBOOT, Step.CHANGE_DB),
              ".*: file outside volumes \\w+",
              ".*: file outside volumes"),
          new IntendedDifference(
              "the host name, when a container is recreated",
              Set.of(Step.CHANGE_APP, Step.CHANGE_DB, Step.REPAIR, Step.DOWN_AND_UP),
              ".*: hostname new",
              ".*: hostname kept"),
          new IntendedDifference(
              "`volumes_from: [x]`, when `x` changes",
              "volumes_from:",
              Set.of(Step.CHANGE_DB),
              "side: (has started|file outside volumes)",
              "side: file outside volumes \\w+"),
          new IntendedDifference(
              "`volumes_from: [x:ro]`",
              "volumes_from: ['db:ro']",
              Set.of(Step.values()),
              "side: mount /data rw .*",
              "side: mount /data ro .*"),
          new IntendedDifference(
              "`down` and `up` with an anonymous volume",
              Set.of(Step.DOWN_AND_UP),
              ".*: content /m/anon",
              ".*: content /m/anon \\w+"),
          new IntendedDifference(
              "a dependency fails during an update",
              Set.of(Step.FAIL),
              ".*: name app\\S*",
              "(app|side): .*|db: name app.* app.*"));

  IntendedDifference(String row, Set<Step> steps, String underCompose, String underSkep) {
    this(row, "", steps, underCompose, underSkep);
  }

  static boolean covers(String file, Step step, Tool tool, Fact fact) {
    // Compose starts containers in no order after a reboot, so there is nothing to compare.
    if (step == Step.REBOOT && fact.text().startsWith("order ")) {
      return true;
    }
    return ALL.stream()
        .filter(difference -> difference.steps.contains(step) && file.contains(difference.key))
        .map(difference -> tool == Tool.SKEP ? difference.underSkep : difference.underCompose)
        .anyMatch(fact.toString()::matches);
  }
}
