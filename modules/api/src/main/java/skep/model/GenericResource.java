package skep.model;

import io.avaje.jsonb.Json;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;

/// A countable resource of a node that its operator names, such as a GPU (`node-generic-resources`
/// of the Docker Engine). It is either one piece with a name of its own, `gpu=GPU-1`, or a number
/// of equal pieces, `ssd=3`.
@Json
public record GenericResource(
    @Json.Property("NamedResourceSpec") Optional<Piece> piece,
    @Json.Property("DiscreteResourceSpec") Optional<Amount> amount) {

  /// Before the kind, in the name of the variable that tells a container what it has.
  private static final String VARIABLE = "DOCKER_RESOURCE_";

  public GenericResource {
    piece = Fields.option(piece);
    amount = Fields.option(amount);
  }

  /// One piece.
  ///
  /// @param value its name
  @Json
  public record Piece(
      @Json.Property("Kind") String resource, @Json.Property("Value") String value) {

    public Piece {
      resource = Fields.text(resource);
      value = Fields.text(value);
    }
  }

  /// A number of equal pieces.
  @Json
  public record Amount(@Json.Property("Kind") String resource, @Json.Property("Value") long value) {

    public Amount {
      resource = Fields.text(resource);
    }
  }

  public static GenericResource amount(String resource, long value) {
    return new GenericResource(Optional.empty(), Optional.of(new Amount(resource, value)));
  }

  /// What it is a resource of, `gpu`.
  public String resource() {
    return piece.map(Piece::resource).or(() -> amount.map(Amount::resource)).orElse("");
  }

  private String value() {
    return piece.map(Piece::value).or(() -> amount.map(each -> "" + each.value())).orElse("");
  }

  /// `gpu=GPU-1` or `ssd=3`.
  @Override
  public String toString() {
    return resource() + "=" + value();
  }

  /// What is left of a node's resources.
  public static List<GenericResource> without(
      List<GenericResource> all, Collection<GenericResource> used) {
    if (used.isEmpty()) {
      return all;
    }
    var left = new ArrayList<GenericResource>();
    for (var each : all) {
      if (each.amount().isPresent()) {
        long others =
            used.stream()
                .flatMap(other -> other.amount().stream())
                .filter(other -> other.resource().equals(each.resource()))
                .mapToLong(Amount::value)
                .sum();
        left.add(amount(each.resource(), each.amount().get().value() - others));
      } else if (!used.contains(each)) {
        left.add(each);
      }
    }
    return left;
  }

  /// The resources that a task gets.
  ///
  /// @param free what its node has left
  /// @param wanted amounts, also of resources whose pieces have names; or certain pieces
  /// @return empty when there is too little
  public static Optional<List<GenericResource>> take(
      List<GenericResource> free, List<GenericResource> wanted) {
    var taken = new ArrayList<>(wanted.stream().filter(each -> each.piece().isPresent()).toList());
    if (!free.containsAll(taken)) {
      return Optional.empty();
    }
    var others = without(free, taken);
    for (var amount : wanted.stream().flatMap(each -> each.amount().stream()).toList()) {
      var ofKind =
          others.stream().filter(each -> each.resource().equals(amount.resource())).toList();
      var pieces = ofKind.stream().filter(each -> each.piece().isPresent()).toList();
      if (pieces.size() >= amount.value()) {
        taken.addAll(pieces.subList(0, (int) amount.value()));
      } else if (ofKind.stream()
          .flatMap(each -> each.amount().stream())
          .anyMatch(each -> each.value() >= amount.value())) {
        taken.add(amount(amount.resource(), amount.value()));
      } else {
        return Optional.empty();
      }
    }
    return Optional.of(taken);
  }

  /// Variables that tell a container what it has, as Docker names them: `DOCKER_RESOURCE_GPU=a,b`.
  public static List<String> environment(List<GenericResource> taken) {
    var variables = new TreeMap<String, String>();
    for (var each : taken) {
      variables.merge(
          VARIABLE + each.resource().toUpperCase(Locale.ROOT),
          each.value(),
          (first, next) -> first + "," + next);
    }
    return variables.entrySet().stream()
        .map(variable -> variable.getKey() + "=" + variable.getValue())
        .toList();
  }
}
