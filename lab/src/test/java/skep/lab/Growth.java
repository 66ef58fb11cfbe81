package skep.lab;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// The samples of one gauge during a soak test, and whether they keep growing.
///
/// Work in progress only adds to a sample, so each quarter of the run counts with its smallest one.
/// The first quarter is the warm-up. A leak raises the third quarter above the second, and the
/// fourth above the third; a pool or cache that has filled up does not.
///
/// @param allowance the rise from the second quarter to the fourth that is no leak
record Growth(String name, long allowance, List<Long> samples) {
  Growth(String name, long allowance) {
    this(name, allowance, new ArrayList<>());
  }

  boolean keepsGrowing() {
    var floors = floors();
    long earlier = floors.get(2) - floors.get(1);
    long later = floors.get(3) - floors.get(2);
    return earlier + later > allowance && earlier > allowance / 4 && later > allowance / 4;
  }

  List<Long> floors() {
    int size = samples.size();
    if (size < 8) {
      throw new AssertionError("%s has only %d samples".formatted(name, size));
    }
    var floors = new ArrayList<Long>();
    for (int quarter = 0; quarter < 4; quarter++) {
      floors.add(Collections.min(samples.subList(size * quarter / 4, size * (quarter + 1) / 4)));
    }
    return floors;
  }

  @Override
  public String toString() {
    return "%s: %s, allowance %d".formatted(name, floors(), allowance);
  }
}
