package skep.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.model.RouteSpec.Match;

/// The rule of a Traefik router, ``Host(`a.example.com`) && PathPrefix(`/api`)``, as the requests
/// of routes. Only host names and paths can be expressed. An alternative with another condition is
/// left out, and the condition is named.
final class TraefikRule {
  private static final int TERMS_MAX = 100;
  private static final int DEPTH_MAX = 50;

  private final String text;
  private int at;
  private int depth;
  private String unsupported = "";

  /// @param unsupported why some alternatives are missing in `matches`; empty: none is
  record Read(List<Match> matches, String unsupported) {}

  /// Conditions that hold together.
  private record Term(Optional<String> host, Optional<String> path) {
    static final Term ANY = new Term(Optional.empty(), Optional.empty());

    /// Both terms at once; empty when no request has both.
    Optional<Term> and(Term other) {
      if (host.isPresent() && other.host.isPresent() && !host.equals(other.host)) {
        return Optional.empty();
      }
      if (path.isPresent() && other.path.isPresent() && !path.equals(other.path)) {
        throw new IllegalArgumentException("two paths at once are not supported");
      }
      return Optional.of(new Term(host.or(other::host), path.or(other::path)));
    }
  }

  private TraefikRule(String text) {
    this.text = text;
  }

  /// @throws IllegalArgumentException if it is malformed, or no part of it is supported
  static Read read(String rule) {
    var parser = new TraefikRule(rule);
    var terms = parser.or();
    if (parser.at < rule.length()) {
      throw new IllegalArgumentException("cannot be read from '%s' on".formatted(parser.rest()));
    }
    if (terms.isEmpty() && !parser.unsupported.isEmpty()) {
      throw new IllegalArgumentException(parser.unsupported);
    }
    var matches =
        terms.stream()
            .map(term -> RouteLabels.match(term.host().orElse("*") + term.path().orElse("")))
            .distinct()
            .toList();
    return new Read(matches, parser.unsupported);
  }

  private List<Term> or() {
    var terms = new ArrayList<>(and());
    while (take("||")) {
      terms.addAll(and());
    }
    return terms;
  }

  private List<Term> and() {
    var terms = one();
    while (take("&&")) {
      var others = one();
      var both = new ArrayList<Term>();
      for (var term : terms) {
        others.forEach(other -> term.and(other).ifPresent(both::add));
      }
      if (both.size() > TERMS_MAX) {
        throw new IllegalArgumentException("has too many combinations");
      }
      terms = both;
    }
    return terms;
  }

  private List<Term> one() {
    if (++depth > DEPTH_MAX) {
      throw new IllegalArgumentException("is nested too deeply");
    }
    var terms = operand();
    depth--;
    return terms;
  }

  private List<Term> operand() {
    if (take("(")) {
      var terms = or();
      need(")");
      return terms;
    }
    if (take("!")) {
      var _ = one();
      return none("'!'");
    }
    var name = name();
    need("(");
    var terms = new ArrayList<Term>();
    do {
      terms.addAll(term(name, quoted()));
    } while (take(","));
    need(")");
    return terms;
  }

  private List<Term> term(String name, String value) {
    return switch (name.toLowerCase(Locale.ROOT)) {
      case "host", "hostheader" -> List.of(new Term(Optional.of(value), Optional.empty()));
      case "pathprefix" -> value.equals("/") ? List.of(Term.ANY) : ofPath(value, "*");
      case "path" -> ofPath(value, "$");
      default -> none("'" + name + "'");
    };
  }

  private List<Term> ofPath(String value, String ending) {
    return value.contains("{")
        ? none("a path with a pattern")
        : List.of(new Term(Optional.empty(), Optional.of(value + ending)));
  }

  /// A condition that is not supported matches no request.
  private List<Term> none(String condition) {
    unsupported = unsupported.isEmpty() ? condition + " is not supported" : unsupported;
    return List.of();
  }

  private String name() {
    int from = at;
    while (at < text.length() && Character.isLetter(text.charAt(at))) {
      at++;
    }
    if (from == at) {
      throw new IllegalArgumentException("cannot be read from '%s' on".formatted(rest()));
    }
    return text.substring(from, at);
  }

  private String quoted() {
    skipSpace();
    char quote = at < text.length() ? text.charAt(at) : ' ';
    int end = "`'\"".indexOf(quote) < 0 ? -1 : text.indexOf(quote, at + 1);
    if (end < 0) {
      throw new IllegalArgumentException("cannot be read from '%s' on".formatted(rest()));
    }
    var value = text.substring(at + 1, end);
    at = end + 1;
    return value;
  }

  private boolean take(String token) {
    skipSpace();
    if (!text.startsWith(token, at)) {
      return false;
    }
    at += token.length();
    skipSpace();
    return true;
  }

  private void need(String token) {
    if (!take(token)) {
      throw new IllegalArgumentException("lacks '%s' before '%s'".formatted(token, rest()));
    }
  }

  private void skipSpace() {
    while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
      at++;
    }
  }

  private String rest() {
    return text.substring(at);
  }
}
