package skep.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;
import skep.model.Node;
import skep.protocol.model.VolumeInfo;

/// It is 05:00. The volume `db` has its home on n1, and the service `app` needs it.
final class VolumeRemediesTest {
  private static final Instant NOW = Instant.parse("2026-01-01T05:00:00Z");
  private static final List<Node> NODES =
      List.of(node("n1", "down"), node("n2", "ready"), node("n3", "ready"));

  private static final String DIVERGED = "'DivergedAt':'2026-01-01T04:00:00Z'";

  /// The standby copy was made at 03:00.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          01 | s3:x | ready   |     | promote db           | on n2, which is 2h old
          04 | s3:x | ready   |     | restore --node n2 db | which is 60m old
          04 | /dir | ready   |     | promote db           | which is 2h old
          04 | s3:x | ready   | 0ld | restore --node n2 db | 60m old and may lack data
          01 | s3:x | drained |     | promote db           | which is 2h old
          01 | s3:x | down    |     | restore --node n2 db | Later writes are lost. When n2 is back, promote
          """)
  void lost_data_continues_from_the_newest_copy_that_can_be_read(
      String hour,
      String repository,
      String standby,
      @Nullable String lastGood,
      String command,
      String age) {
    var hold = lastGood == null ? "" : "it has shrunk since snapshot " + lastGood;
    var advice = advice(lost("db", standby(standby) + backup(repository, hour, "'db'", hold)));

    assertThat(advice.command()).isEqualTo("skep volume " + command);
    assertThat(advice.summary())
        .startsWith("Start n1 if you can. Otherwise ")
        .contains(age)
        .endsWith("Later writes are lost.");
  }

  @Test
  void a_restore_takes_the_other_volumes_of_its_snapshot_only_if_it_is_their_best_data() {
    var backup = backup("s3:x", "01", "'db','wal'", "");
    var db = lost("db", backup);

    assertThat(advice(db, lost("wal", backup)).command())
        .isEqualTo("skep volume restore --node n2 db");
    assertThat(advice(db, lost("wal", backup + standby("ready"))).command())
        .isEqualTo("skep volume restore --node n2 --from db db");
    assertThat(advice(db).command()).isEqualTo("skep volume restore --node n2 --from db db");
  }

  @Test
  void older_data_is_never_next_because_the_node_for_the_newer_data_is_unknown() {
    var db = lost("db", standby("ready") + backup("s3:x", "04", "'db'", ""));

    var advice =
        Advice.ofVolume(ProblemKind.VOLUME_UNAVAILABLE, db, List.of(db), List.of(), List.of(), NOW);

    assertThat(advice.command()).isEqualTo("skep volume inspect --pretty db");
    assertThat(runnable(advice)).contains("skep volume restore db --node NODE");
  }

  @Test
  void a_member_of_a_cluster_is_offered_no_older_data() {
    var member =
        lost(
            "db",
            "'Cluster':'pg'," + standby("ready") + backup("s3:x", "04", "'db'", "") + stored(""));

    assertThat(runnable(advice(member))).containsExactly("skep volume home --empty db NODE");
  }

  @Test
  void an_empty_volume_is_offered_only_as_the_last_resort() {
    assertThat(runnable(advice(lost("db", ""))))
        .containsExactly("skep volume home --empty db NODE");
    assertThat(runnable(advice(lost("db", stored("")))))
        .containsExactly("skep volume promote --copy aside-1 db");
    assertThat(advice(lost("db", stored(""))).command())
        .isEqualTo("skep volume inspect --pretty db");
  }

  @Test
  void diverged_data_is_saved_without_the_old_home_that_is_down() {
    var volume =
        read(
            """
            {%s'Name':'db','Type':'local','State':'ok','Copies':[
              {'Node':'n3','NodeState':'ready','Role':'home','Exists':true},
              {'Node':'n1','NodeState':'down','Role':'set-aside','Exists':true,%s}]}
            """
                .formatted(stored("," + DIVERGED), DIVERGED));

    var advice =
        Advice.ofVolume(ProblemKind.VOLUME_DIVERGED, volume, List.of(), List.of(), NODES, NOW);

    assertThat(advice.command())
        .isEqualTo(
            "skep volume backup --copy aside-1 db db-aside-1.tar && skep volume prune --diverged db --copy aside-1");
    assertThat(OldCopy.of(volume))
        .extracting(OldCopy::id, OldCopy::isReachable, OldCopy::mayHoldOnlyWrites)
        .containsExactly(tuple("n1", false, true), tuple("aside-1", true, true));
  }

  private static List<String> runnable(Advice advice) {
    return advice.remedies().stream()
        .filter(it -> it.consent() != Remedy.Consent.BY_HAND)
        .map(Remedy::command)
        .toList();
  }

  private static Advice advice(VolumeInfo... volumes) {
    return Advice.ofVolume(
        ProblemKind.VOLUME_UNAVAILABLE, volumes[0], List.of(volumes), List.of(), NODES, NOW);
  }

  private static String standby(String nodeState) {
    return "'Standby':{'Node':'n2','NodeState':'%s','AsOf':'2026-01-01T03:00:00Z'},"
        .formatted(nodeState);
  }

  private static String stored(String fields) {
    return "'Replaced':[{'ID':'aside-1','NodeID':'n2','NodeName':'n2','Volumes':['db']%s}],"
        .formatted(fields);
  }

  private static String backup(String repository, String hour, String volumes, String hold) {
    return """
    'Backup':{'Retention':{'Hold':'%s'},'Last':{'Destination':'%s','Node':'n1',
      'Volumes':[%s],'Snapshot':'1a2b','TakenAt':'2026-01-01T%s:00:00Z'}},
    """
        .formatted(hold, repository, volumes, hour);
  }

  private static VolumeInfo lost(String name, String fields) {
    return read(
        """
        {%s'Name':'%s','Type':'local','State':'unavailable','Problem':'n1 is down',
         'Services':['app'],'Copies':[{'Node':'n1','NodeState':'down','Role':'home'}]}
        """
            .formatted(fields, name));
  }

  private static Node node(String name, String state) {
    var json =
        """
        {'ID':'%1$s','Spec':{'Role':'worker','Availability':'active'},
         'Description':{'Hostname':'%1$s'},'Status':{'State':'%2$s'}}
        """
            .formatted(name, state);
    return ModelJson.read(Node.class, json.replace('\'', '"'));
  }

  private static VolumeInfo read(String json) {
    return ModelJson.read(VolumeInfo.class, json.replace('\'', '"'));
  }
}
