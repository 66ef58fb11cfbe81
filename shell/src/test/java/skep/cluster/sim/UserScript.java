package skep.cluster.sim;

import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;

/// What happened in a run of users, with virtual times in seconds. `-Dskep.verbose=true` adds the
/// commands' output and what the containers did.
final class UserScript {
  private static final boolean IS_VERBOSE = Boolean.getBoolean("skep.verbose");

  private final SimScheduler world;
  private final StringBuilder text = new StringBuilder();
  private final SortedSet<Situation> seen = new TreeSet<>();

  /// What a set of seeds has to reach, so that the invariants are put to the test.
  enum Situation {
    UP_SUCCEEDED,
    UP_FAILED,
    UP_DURING_MAINTENANCE,
    REFUSED,
    REPLACED_WHILE_WAITING,
    UP_OVERTAKEN_BEFORE_ITS_WRITE,
    DEPLOYED_DURING_MIGRATION,
    AUTOMATIC_ROLLBACK,
    DEPENDENCY_OF_FAILED_RELEASE_CHANGED,
    STARTED_BESIDE_STOPPING_TASK,
    CANARY_PASSED,
    CANARY_TAKEN_BACK,
    CANARY_EDITED,
    CANARY_SCALED,
    CANARY_RESTARTED,
    CANARY_LOST_OLD_TASK,
    CANARY_WITHOUT_LEADER,
    UPDATE_TAKEN_BACK,
    UPDATE_PAUSED,
    URL_FAILED,
    COMMAND_SUCCEEDED,
    COMMAND_CRASHED_AND_TAKEN_BACK,
    COMMAND_FAILED_VISITORS_AND_TAKEN_BACK,
    COMMAND_FAILED_AND_KEPT,
    DETACHED_COMMAND_TAKEN_BACK,
    SMALL_CHANGE_DURING_DEPLOYMENT,
    SMALL_CHANGE_BEFORE_TAKE_BACK,
    BLAMED_AFTER_SUCCESS,
    BLAME_OUTLASTED,
    ROLLBACK_PAST_BLAMED_VERSION,
    SERVICE_ROLLBACK_PAST_BLAMED_VERSION,
    ROLLBACK_PAST_FAILED_RELEASE,
    STOPPED_IN_ORDER,
    CUT_OFF_WHILE_WAITING,
    LEADER_DIED,
    NODE_DRAINED,
    NODE_REMOVED,
    SWARM_RECOVERED,
    SWARM_RESTORED
  }

  UserScript(SimScheduler world) {
    this.world = world;
  }

  void add(String line) {
    text.append(String.format(Locale.ROOT, "%8.3f  %s\n", world.nanoTime() / 1e9, line));
  }

  void detail(String lines) {
    if (IS_VERBOSE) {
      lines.lines().forEach(line -> add("#     " + line));
    }
  }

  void saw(Situation situation) {
    seen.add(situation);
  }

  SortedSet<Situation> seen() {
    return seen;
  }

  String text() {
    return text.toString();
  }
}
