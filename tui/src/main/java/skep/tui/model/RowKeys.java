package skep.tui.model;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.text.ShellWords;
import skep.tui.cells.Style;
import skep.tui.keys.KeyMap;
import skep.tui.lists.Ref;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.model.ProposedActions.ProposedAction;

/// Keys with which the user goes on from a row: to its port, its URL, or a command of their own.
final class RowKeys {
  /// What follows the task's name in the command that opens a shell.
  static final String SHELL = " sh -c 'command -v bash >/dev/null && exec bash; exec sh'";

  private RowKeys() {}

  /// Ends the forward of the row's service, or else offers to begin one.
  static DashModel forward(DashModel model, Ref row) {
    var service = service(model, row);
    if (service.isEmpty()) {
      return model.saying("only a service's port can be forwarded", Style.DIM);
    }
    var name = Texts.nameOf(model, service.get());
    var running =
        Streams.forwards(model).stream().filter(line -> line.contains(" " + name + " ")).toList();
    if (!running.isEmpty()) {
      return Streams.stop(model, running);
    }
    var targets = List.of(service.get());
    var refusal =
        new ProposedActions(model).refusal(Verb.FORWARD, targets, model.settings().isReadOnly());
    if (!refusal.isEmpty()) {
      return model.saying("not possible: " + refusal, Style.BAD);
    }
    var ports = new PortActions(model.sight(), name);
    return ports.targets().size() == 1
        ? confirming(model, ports.forward(ports.targets().getFirst()))
        : PopupKeys.asked(model, Verb.FORWARD, targets);
  }

  static DashStep copyUrl(DashModel model, Ref row) {
    var services =
        row.kind() == Ref.Kind.STACK
            ? model.sight().servicesOfStack(row.id()).stream().map(Ref::of)
            : service(model, row).stream();
    return services
        .flatMap(it -> new PortActions(model.sight(), Texts.nameOf(model, it)).url(row).stream())
        // A host name comes before an address.
        .min(Comparator.comparing(url -> url.matches("http://[\\d\\[].*")))
        .map(url -> DashStep.of(model.saying("copied " + url, Style.DIM), new DashCall.Copy(url)))
        .orElse(DashStep.of(model.saying("it publishes no host name and no port", Style.DIM)));
  }

  /// Asks before it runs a command of the keymap file for each chosen row.
  static DashModel own(DashModel model, String template) {
    var names =
        Keys.targetsOrPage(model).stream()
            .map(
                row ->
                    row.kind() == Ref.Kind.TASK
                        ? Texts.nameOf(model, row)
                        : new ProposedActions(model).names(List.of(row)).getFirst())
            .toList();
    boolean needsRow = template.contains(KeyMap.NAME);
    if (needsRow && names.isEmpty()) {
      return model.saying("nothing here to act on", Style.DIM);
    }
    var commands =
        (needsRow ? names : List.of(""))
            .stream()
                .map(name -> template.replace(KeyMap.NAME, ShellWords.quoted(name)))
                .map(model.lines()::expanded)
                .toList();
    if (commands.size() > 1 && model.lines().isEndless(commands.getFirst())) {
      return model.saying("this is for one row; Esc unmarks all", Style.WARN);
    }
    return confirming(
        model,
        ActionRequest.plain(
            "run your command" + (needsRow ? " for " + String.join(" ", names) : ""),
            List.of("it comes from keys.yaml"),
            commands));
  }

  private static DashModel confirming(DashModel model, ProposedAction proposal) {
    return model.withPopup(new Popup.Confirm(proposal, EditLine.EMPTY));
  }

  private static Optional<Ref> service(DashModel model, Ref row) {
    return Keys.Navigation.subject(model.sight(), row).filter(it -> it.kind() == Ref.Kind.SERVICE);
  }
}
