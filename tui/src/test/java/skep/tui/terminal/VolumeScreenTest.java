package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.ModelJson;
import skep.protocol.DataWarning;
import skep.protocol.model.VolumeInfo;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Key;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;

/// The views `:vol` and `:old`, and volumes in the list of problems and in confirmations.
final class VolumeScreenTest {
  private static final SwarmData DATA =
      new SwarmData(
          ModelJson.readList(
              VolumeInfo.class,
              """
              [{"Name":"archive","Type":"local","State":"unavailable",
                "Problem":"volume archive is on n9, which was removed","Copies":[
                 {"NodeID":"n9","Node":"n9","NodeState":"removed","Role":"home","Exists":true},
                 {"NodeID":"m2","Node":"m2","NodeState":"ready","Role":"set-aside","Exists":true,
                  "SizeBytes":8192,"ChangedAt":"2026-01-01T11:00:00Z"}]},
               {"Name":"cache","Type":"scratch","State":"ok","Services":["web"]},
               {"Name":"pgdata","Type":"local","State":"ok","Services":["db"],"Copies":[
                 {"NodeID":"m3","Node":"m3","NodeState":"ready","Role":"home","Exists":true,
                  "SizeBytes":41943040,"Tasks":["db.1"]},
                 {"NodeID":"m2","Node":"m2","NodeState":"ready","Role":"leftover","Exists":true}]}]
              """),
          List.of(new DataWarning("s-api", "api", "api.1 moved from m1 to m2", Optional.empty())),
          List.of());

  @ParameterizedTest
  @CsvSource({
    "old-copies, : o l d Enter",
    "old-copy, : o l d Enter Enter",
    "old-copy-menu, : o l d Enter a",
    "old-copy-use, : o l d Enter a u",
    "old-copy-delete, : o l d Enter j a r"
  })
  void old_copies_have_a_list_and_their_own_remedies(String name, String keys) {
    Golden.check(name + "-80x24", after(DATA, keys));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          r | down  | ''  | its node is away
          u | ready | "Cluster":"db", | not for this copy
          """)
  void a_remedy_that_an_old_copy_lacks_is_refused(
      String key, String state, String fields, String reason) {
    var json =
        """
        [{%s"Name":"pg","Type":"local","State":"ok","Copies":[
          {"NodeID":"m2","Node":"m2","NodeState":"%s","Role":"set-aside","Exists":true}]}]
        """
            .formatted(fields, state);
    var data = new SwarmData(ModelJson.readList(VolumeInfo.class, json), List.of(), List.of());

    assertThat(after(data, ": o l d Enter a " + key).echo().text())
        .isEqualTo("not possible: " + reason);
  }

  @Test
  void a_name_with_an_apostrophe_stays_one_word_of_the_command() {
    var json = "[{\"Name\":\"a'b\",\"Type\":\"local\",\"State\":\"ok\"}]";
    var data = new SwarmData(ModelJson.readList(VolumeInfo.class, json), List.of(), List.of());

    assertThat(after(data, ": v o l Enter a r").popup()).asString().contains("-- 'a'\\''b'");
  }

  @Test
  void a_confirmation_keeps_its_question_with_many_volumes() {
    var many =
        new SwarmData(Collections.nCopies(30, DATA.volumes().getLast()), List.of(), List.of());

    Golden.check("volume-many-80x24", after(many, "2 Down Down a r"));
  }

  @ParameterizedTest
  @CsvSource({"volume-copies, : v o l Enter", "volume-copies-service, 3 j j Enter"})
  void standby_copies_and_backups_have_their_age(String name, String keys) {
    var volumes =
        ModelJson.readList(
            VolumeInfo.class,
            """
            [{"Name":"pgdata","Type":"local","State":"ok","Services":["db"],"Copies":[
               {"NodeID":"m3","Node":"m3","NodeState":"ready","Role":"home","Exists":true,
                "SizeBytes":41943040}],
              "Standby":{"Interval":300000000000,"MaxPause":5000000000,"Volumes":["pgdata"],
                "Node":"n5","NodeState":"ready","AsOf":"2026-01-01T14:01:00Z",
                "Since":"2026-01-01T09:00:00Z"},
              "Backup":{"Volume":"pgdata","Failure":"the repository is locked",
                "Last":{"TakenAt":"2026-01-01T03:00:00Z","Snapshot":"1a2b3c4d"}}}]
            """);

    Golden.check(name + "-80x24", after(new SwarmData(volumes, List.of(), List.of()), keys));
  }

  @ParameterizedTest
  @CsvSource({
    "volumes, : v o l Enter",
    "volume, : v o l Enter Enter",
    "volume-delete, : v o l Enter a r",
    "volume-problems, 1",
    "volume-drain, 2 Down Down a d",
  })
  void the_screen_names_the_data(String name, String keys) {
    Golden.check(name + "-80x24", after(DATA, keys));
  }

  private static DashModel after(SwarmData data, String keys) {
    var model =
        SampleSwarm.withNews(SampleSwarm.dashboard(new Size(80, 24)), new SwarmNews.DataRead(data));
    for (var key : keys.split(" ", -1)) {
      model = SampleSwarm.after(model, new DashEvent.Pressed(new Key(key)));
    }

    return model;
  }
}
