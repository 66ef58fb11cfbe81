package skep.core.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import skep.core.reconcile.World;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;

final class AccessRecorderTest {
  @Test
  void the_checks_of_deployments_displace_no_command() {
    var draft = new Draft(new World().state());
    for (int i = 0; i <= HistorySeries.VISITS.entriesMax; i++) {
      var action = i == 0 ? "exec" : "connect";
      var _ =
          AccessRecorder.record(
              draft,
              HistoryEntry.of(
                  Instant.EPOCH, EntryType.INFO, StoredObjects.cluster(), action, List.of()));
    }

    assertThat(new Timeline(draft.state()).entries().stream().map(HistoryEntry::action).distinct())
        .containsExactly("exec", "connect");
  }
}
