package skep.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FeatureTest {
  @Test
  void released_levels_stay_and_later_changes_share_the_level_of_their_release()
      throws IllegalAccessException {
    var levels = new ArrayList<Integer>();
    for (var field : Feature.class.getFields()) {
      if (field.get(null) instanceof Feature feature) {
        levels.add(feature.level());
      }
    }

    var expected = new ArrayList<>(List.of(0));
    expected.addAll(Collections.nCopies(12, 1));
    IntStream.rangeClosed(2, 43).forEach(expected::add);
    assertThat(levels.subList(0, expected.size())).containsExactlyElementsOf(expected);
    assertThat(levels.subList(expected.size(), levels.size()))
        .isSorted()
        .allMatch(level -> level > 43 && level <= Feature.LEVEL);
  }

  @Test
  void an_object_with_two_features_needs_the_higher_level() {
    var later = new Feature("a later one", 2);

    assertThat(Feature.JOBS.and(later)).isEqualTo(later);
    assertThat(later.and(Feature.JOBS)).isEqualTo(later);
    assertThat(Feature.JOBS.and(Feature.NETWORKS)).isEqualTo(Feature.JOBS);
  }
}
