package skep.shell.command;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import skep.common.UserInterface;
import skep.common.UserInterface.DataDecision;
import skep.health.SafeText;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.shell.terminal.Console;
import skep.shell.terminal.LiveTable;

/// Prints the reports of work on a project, and asks its questions at the keyboard.
public record ConsoleInterface(Console console) implements UserInterface {
  @Override
  public void line(String text) {
    console.line(text);
  }

  @Override
  public void warn(String text) {
    console.warn(text);
  }

  @Override
  public boolean isTerminal() {
    return console.isTerminal();
  }

  @Override
  public boolean isForPerson() {
    return console.isForPerson();
  }

  @Override
  public boolean showsBuilds() {
    return console.showsBuilds();
  }

  @Override
  public boolean hasTable() {
    return console.table().isPresent();
  }

  @Override
  public void step(String service, String step, String detail) {
    console.table().ifPresent(table -> table.put(new LiveTable.TableRow(service, step, detail)));
  }

  @Override
  public void flush() {
    console.out().flush();
  }

  @Override
  public boolean canAsk() {
    return console.keyboard().isAttended();
  }

  @Override
  public Optional<String> choose(List<String> words) {
    flush();
    return Optional.of(word("Type \"%s\": ".formatted(String.join("\" or \"", words))))
        .filter(words::contains);
  }

  @Override
  public boolean confirms(String question) {
    flush();
    console.table().ifPresent(LiveTable::erase);
    return canAsk() && console.keyboard().confirms(SafeText.line(question) + " [y/N] ");
  }

  @Override
  public DataDecision decideOnData(boolean canKeep) {
    var prompt =
        canKeep
            ? "Type \"keep\" to keep the data, or \"empty\" to start empty: "
            : "Type \"empty\" to start empty: ";
    return switch (word(prompt)) {
      case "keep" -> DataDecision.KEEP;
      case "empty" -> DataDecision.START_EMPTY;
      default -> DataDecision.UNDECIDED;
    };
  }

  @Override
  public Optional<String> chooseSwarm() {
    return Optional.of(word("ID of the swarm to restore: ")).filter(id -> !id.isEmpty());
  }

  @Override
  public Optional<String> chooseMember() {
    return Optional.of(word("Service to fill: ")).filter(name -> !name.isEmpty());
  }

  @Override
  public Optional<BackupSnapshot> chooseSnapshot(
      List<BackupSnapshot> offered, Function<BackupSnapshot, String> describe) {
    offered.forEach(
        each -> warn("  " + BackupSnapshot.shortId(each.id()) + "  " + describe.apply(each)));
    var id = word("ID of the snapshot: ");
    var named = offered.stream().filter(each -> each.id().startsWith(id)).toList();
    return id.isEmpty() || named.size() != 1 ? Optional.empty() : Optional.of(named.getFirst());
  }

  /// Empty without a user to ask.
  private String word(String prompt) {
    console.table().ifPresent(LiveTable::erase);
    return canAsk() ? console.keyboard().line(prompt).strip().toLowerCase(Locale.ROOT) : "";
  }
}
