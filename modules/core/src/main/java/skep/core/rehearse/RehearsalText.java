package skep.core.rehearse;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.health.DisplayWidth;
import skep.health.NaturalOrder;
import skep.health.Quorum;
import skep.health.RehearsalLine;
import skep.health.RehearsalLine.Effect;
import skep.health.SafeText;
import skep.model.Node;
import skep.protocol.model.RehearsalReport;
import skep.protocol.model.RehearsalReport.FailureVerdict;
import skep.protocol.model.RehearsalReport.MovedTask;

/// A report as text. Each consequence is printed beside all the hosts or pairs that have it. Whole
/// verdicts are rarely equal, so grouping by them would print hundreds for a large swarm.
public final class RehearsalText {
  private static final int WHO_WIDTH_MAX = 22;
  private static final int EFFECT_WIDTH = Effect.NO_QUORUM.word().length() + 2;
  private static final int PAIR_GROUPS_MAX = 15;

  private final RehearsalReport report;
  private final List<String> cutOff;
  private final int width;
  private final StringBuilder out = new StringBuilder();

  /// Consequences, and who has them.
  ///
  /// @param note shown after the lines; may be empty
  private record Row(String who, List<RehearsalLine> lines, String note) {
    Row(String who, List<RehearsalLine> lines) {
      this(who, lines, "");
    }
  }

  private RehearsalText(RehearsalReport report, ClusterState state, int width) {
    this.report = report;
    this.cutOff = state.nodes().values().stream().filter(Node::isCutOff).map(Node::name).toList();
    this.width = width;
  }

  /// @param state the state that was rehearsed
  /// @param width of a line, in columns
  public static String of(RehearsalReport report, ClusterState state, int width) {
    var text = new RehearsalText(report, state, width);
    report.named().ifPresentOrElse(text::details, text::overview);
    return text.out.toString();
  }

  private void details(FailureVerdict verdict) {
    var who = String.join(", ", verdict.nodes());
    boolean isOne = verdict.nodes().size() == 1;
    paragraph(
        "If %s %s (revision %d; nothing was changed):"
            .formatted(
                verdict.label().isEmpty() ? who : "%s (%s)".formatted(who, verdict.label()),
                verdict.isDrain()
                    ? (isOne ? "is drained" : "are drained")
                    : isOne ? "fails" : "fail",
                report.revision()));
    out.append('\n');
    var lines = RehearsalLine.merged(RehearsalLine.of(report, verdict));
    if (lines.isEmpty()) {
      entry(Effect.OK.word(), RehearsalLine.harmless(verdict.isDrain()).text());
    }
    lines.forEach(line -> entry(line.effect().word(), line.text()));
    if (verdict.quorumHolds() && verdict.managersLeft() < report.reachableManagers()) {
      var left = new Quorum(report.managers(), verdict.managersLeft());
      entry(
          "quorum",
          "holds: %d of %d managers left, %d needed"
              .formatted(left.reachable(), left.voters(), left.needed()));
    }
    var moves = new LinkedHashMap<String, List<MovedTask>>();
    verdict.moves().forEach(move -> add(moves, move.service(), move));
    moves.forEach((service, tasks) ->
        entry(
            "moves",
            "%s: %s to %s"
                .formatted(
                    service,
                    count(tasks.size(), "task"),
                    NodeGroups.shortened(
                        tasks.stream()
                            .map(MovedTask::node)
                            .distinct()
                            .sorted(NaturalOrder.ORDER)
                            .toList(),
                        ", "))));
    present();
  }

  private void entry(String word, String text) {
    var lines = wrapped(text, width - EFFECT_WIDTH);
    for (int i = 0; i < lines.size(); i++) {
      out.append(padded(i == 0 ? word : "", EFFECT_WIDTH)).append(lines.get(i)).append('\n');
    }
  }

  private void overview() {
    paragraph(
        "Rehearsed %s, %s and %s. Nothing was changed."
            .formatted(
                count(report.hosts().size(), "host"),
                count(report.pairs().size(), "pair"),
                count(report.labels().size(), "label value")));
    var groups =
        new NodeGroups(
            report
                .verdicts()
                .flatMap(verdict -> verdict.nodes().stream())
                .distinct()
                .sorted(NaturalOrder.ORDER)
                .toList());
    var hosts = hosts(groups);
    var pairs = pairs(groups);
    var labels = labels();
    int whoWidth = 0;
    for (var rows : List.of(hosts, pairs, labels)) {
      for (var row : rows) {
        whoWidth = Math.min(WHO_WIDTH_MAX, Math.max(whoWidth, DisplayWidth.of(row.who())));
      }
    }
    section("IF ONE HOST FAILS", hosts, whoWidth);
    section(
        hosts.isEmpty() ? "IF TWO HOSTS FAIL" : "IF TWO HOSTS FAIL, IN ADDITION", pairs, whoWidth);
    section("IF ALL HOSTS WITH A LABEL FAIL", labels, whoWidth);
    present();
    out.append('\n');
    paragraph("Details: skep rehearse NODE... or skep rehearse KEY=VALUE");
  }

  /// What is wrong without any failure.
  private void present() {
    var notes = new ArrayList<String>();
    if (!new Quorum(report.managers(), report.reachableManagers()).isHeld()) {
      notes.add("There is no quorum now, so this state may be outdated.");
    }
    var down = report.downNodes().stream().filter(name -> !cutOff.contains(name)).toList();
    if (!down.isEmpty()) {
      notes.add("Down already: " + NodeGroups.shortened(down, ", "));
    }
    for (var name : cutOff) {
      notes.add(name + " still runs behind a broken link, but takes no new tasks.");
    }
    if (!report.shortAlready().isEmpty()) {
      var services = report.shortAlready().stream().map(RehearsalLine::replicas).toList();
      notes.add("Short already: " + NodeGroups.shortened(services, ", "));
    }
    for (var shared : report.sharedHosts()) {
      notes.add("Note: %s; `%s` spreads them.".formatted(shared.text(), shared.command()));
    }
    if (!notes.isEmpty()) {
      out.append('\n');
      notes.forEach(this::paragraph);
    }
  }

  private List<Row> hosts(NodeGroups groups) {
    var rows =
        grouped(
            report.hosts(),
            this::essential,
            same -> groups.hosts(same.stream().map(List::getFirst).toList()));
    var harmless =
        report.hosts().stream()
            .filter(verdict -> essential(verdict).isEmpty())
            .map(verdict -> verdict.nodes().getFirst())
            .toList();
    if (!harmless.isEmpty()) {
      rows.add(new Row(groups.others(harmless), List.of(RehearsalLine.harmless(false))));
    }
    return rows.stream().flatMap(row -> unfolded(row, groups)).toList();
  }

  /// Hosts whose names do not fit on one row get a row each.
  private static Stream<Row> unfolded(Row row, NodeGroups groups) {
    var names = List.of(row.who().split(" ", -1));
    return DisplayWidth.of(row.who()) > WHO_WIDTH_MAX && groups.all().containsAll(names)
        ? names.stream().map(name -> new Row(name, row.lines()))
        : Stream.of(row);
  }

  /// Without quorum, every service with a task on the hosts is short; that goes without saying.
  private List<RehearsalLine> essential(FailureVerdict verdict) {
    return RehearsalLine.of(report, verdict).stream()
        .filter(line -> verdict.quorumHolds() || line.effect() != Effect.SHORT)
        .toList();
  }

  /// Only what neither host of a pair costs alone.
  private List<Row> pairs(NodeGroups groups) {
    var alone = new TreeMap<String, List<RehearsalLine>>();
    for (var host : report.hosts()) {
      essential(host).forEach(line -> add(alone, host.nodes().getFirst(), withoutCause(line)));
    }
    Function<FailureVerdict, List<RehearsalLine>> additional =
        pair ->
            essential(pair).stream()
                .filter(line ->
                    pair.nodes().stream()
                        .noneMatch(name ->
                            alone.getOrDefault(name, List.of()).contains(withoutCause(line))))
                .toList();
    var rows = grouped(report.pairs(), additional, groups::pairs);
    if (rows.size() > PAIR_GROUPS_MAX) {
      var hidden = rows.subList(PAIR_GROUPS_MAX - 1, rows.size());
      var lines = summary(hidden.stream().flatMap(row -> row.lines().stream()).toList());
      var more = new Row(hidden.size() + " more groups", lines);
      hidden.clear();
      rows.add(more);
    }
    long others = report.pairs().stream().map(additional).filter(List::isEmpty).count();
    if (others > 0) {
      var who = count(others, rows.isEmpty() ? "pair" : "other pair");
      rows.add(
          alone.isEmpty()
              ? new Row(who, List.of(RehearsalLine.harmless(false)))
              : new Row(who, List.of(), "nothing more than each of the two alone"));
    }
    return rows;
  }

  /// The scheduler's reasons count nodes, so they differ between equal results.
  private static RehearsalLine withoutCause(RehearsalLine line) {
    return line.effect() == Effect.DOWN || line.effect() == Effect.SHORT
        ? new RehearsalLine(line.effect(), line.subject(), "")
        : line;
  }

  private List<Row> labels() {
    var byLines = new LinkedHashMap<List<RehearsalLine>, List<String>>();
    var single = new ArrayList<String>();
    for (var verdict : report.labels()) {
      if (verdict.nodes().size() == 1 && !report.hosts().isEmpty()) {
        single.add(verdict.label());
      } else {
        var lines = summary(essential(verdict));
        add(
            byLines,
            lines.isEmpty() ? List.of(RehearsalLine.harmless(false)) : lines,
            verdict.label());
      }
    }
    var rows = new ArrayList<Row>();
    byLines.forEach((lines, labels) -> rows.add(new Row(NodeGroups.shortened(labels, " "), lines)));
    rows.sort(Comparator.comparing(row -> row.lines().getFirst().effect()));
    if (!single.isEmpty()) {
      rows.add(new Row(NodeGroups.shortened(single, " "), List.of(), "one host each: see above"));
    }
    return rows;
  }

  /// One line for each effect, without reasons.
  private static List<RehearsalLine> summary(List<RehearsalLine> lines) {
    var subjects = new TreeMap<Effect, List<String>>();
    lines.forEach(line -> add(subjects, line.effect(), line.subject()));
    var summary = new ArrayList<RehearsalLine>();
    subjects.forEach((effect, all) ->
        summary.add(
            new RehearsalLine(
                effect, NodeGroups.shortened(all.stream().distinct().toList(), ", "), "")));
    return summary;
  }

  /// One row for all consequences that the same outages have, the most urgent first.
  ///
  /// @param who describes outages, given the node names of each
  private static List<Row> grouped(
      List<FailureVerdict> verdicts,
      Function<FailureVerdict, List<RehearsalLine>> consequences,
      Function<List<List<String>>, String> who) {
    var outages = new LinkedHashMap<RehearsalLine, List<List<String>>>();
    for (var verdict : verdicts) {
      consequences.apply(verdict).forEach(line -> add(outages, line, verdict.nodes()));
    }
    var lines = new LinkedHashMap<List<List<String>>, List<RehearsalLine>>();
    outages.keySet().stream()
        .sorted(Comparator.comparing(RehearsalLine::effect))
        .forEach(line -> add(lines, outages.getOrDefault(line, List.of()), line));
    var rows = new ArrayList<Row>();
    lines.forEach((same, own) -> rows.add(new Row(who.apply(same), own)));
    return rows;
  }

  private void section(String title, List<Row> rows, int whoWidth) {
    if (rows.isEmpty()) {
      return;
    }
    out.append('\n').append(title).append('\n');
    for (var row : rows) {
      var who = row.who();
      if (wrapped(who, whoWidth).size() > 1) {
        // Wrapped beside the consequences, each part would seem to have only those on its line.
        wrapped(who + ":", width - 2).forEach(line -> out.append("  ").append(line).append('\n'));
        who = "";
      }
      var right = new ArrayList<String>();
      for (var line : RehearsalLine.merged(row.lines())) {
        var word = line.effect().word();
        for (var text : wrapped(line.text(), width - whoWidth - 4 - EFFECT_WIDTH)) {
          right.add(padded(word, EFFECT_WIDTH) + text);
          word = "";
        }
      }
      if (!row.note().isEmpty()) {
        right.add(row.note());
      }
      for (var text : right) {
        out.append("  ").append(padded(SafeText.line(who), whoWidth + 2)).append(text).append('\n');
        who = "";
      }
    }
  }

  private void paragraph(String text) {
    out.append(wrapped(text, width).stream().collect(joining("\n", "", "\n")));
  }

  /// Breaks at spaces only, so that names can be copied.
  private static List<String> wrapped(String text, int width) {
    var lines = new ArrayList<String>();
    var line = "";
    for (var word : SafeText.line(text).split(" ", -1)) {
      if (!line.isEmpty() && DisplayWidth.of(line) + 1 + DisplayWidth.of(word) > width) {
        lines.add(line);
        line = "";
      }
      line = line.isEmpty() ? word : line + " " + word;
    }
    lines.add(line);
    return lines;
  }

  private static String padded(String text, int width) {
    return text + " ".repeat(Math.max(1, width - DisplayWidth.of(text)));
  }

  private static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  private static <K, V> void add(SequencedMap<K, List<V>> groups, K key, V value) {
    groups.computeIfAbsent(key, _ -> new ArrayList<>()).add(value);
  }
}
