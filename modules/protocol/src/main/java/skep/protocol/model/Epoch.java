package skep.protocol.model;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;
import skep.model.Fields;

/// The swarm's epoch. When the managers have lost their majority, an operator can restart the swarm
/// from one manager's data or from a backup, and that begins a new epoch. Nodes ignore managers of
/// an earlier epoch, so two groups never run one swarm.
///
/// @param number 1 for a new swarm; each restart adds one
/// @param id random, to distinguish two restarts with the same number; empty in the first epoch
@Json
public record Epoch(@Json.Property("Number") long number, @Json.Property("ID") String id) {

  /// Operators begin each epoch by hand. A node that sees a newer epoch stops its manager for good,
  /// so an impossible number must not be accepted.
  private static final long NUMBER_MAX = 1_000_000;

  /// The epoch of every new swarm.
  public static final Epoch FIRST = new Epoch(1, "");

  public Epoch {
    id = Fields.text(id);
    if (number < 1 || number > NUMBER_MAX) {
      throw new IllegalArgumentException("epoch " + number);
    }
  }

  /// Versions without epochs leave the field out.
  public static Epoch orFirst(@Nullable Epoch given) {
    return given == null ? FIRST : given;
  }

  public boolean isNewerThan(Epoch other) {
    return number > other.number;
  }

  public boolean isOlderThan(Epoch other) {
    return other.isNewerThan(this);
  }

  public boolean isFirst() {
    return equals(FIRST);
  }

  /// @param randomId not empty
  public Epoch next(String randomId) {
    return new Epoch(number + 1, randomId);
  }

  @Override
  public String toString() {
    return id.isEmpty() ? String.valueOf(number) : number + "/" + id;
  }
}
