package skep.project.up;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import skep.common.NetworksApi;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.compose.StackSpecs;
import skep.model.Service;
import skep.protocol.StackDocument.StackChange;
import skep.spec.CommandChanges;
import skep.spec.CommandChanges.Overruled;
import skep.spec.ServiceSetting;
import skep.spec.ServiceSetting.SettingKind;

/// The changes by command that one `up` keeps, drops or overrules.
///
/// @param files the specs as the files have them
/// @param merges by the name of each service that commands have changed
/// @param data the leader's rows for the secrets and configs that keep the swarm's data
public record KeptChanges(
    StackSpecs files,
    SortedMap<String, CommandChanges> merges,
    List<StackChange> data,
    boolean resets) {

  static KeptChanges read(PlanContext context, StackSpecs files, boolean resets) {
    var changed =
        context.get(ServicesApi.ofStack(files.stack())).stream()
            .filter(service -> !service.spec().setByCommand().isEmpty())
            .toList();
    var merges = new TreeMap<String, CommandChanges>();
    if (!changed.isEmpty()) {
      var networks = networkNames(context);
      var taken = new TreeSet<String>();
      files.services().values().forEach(file -> taken.addAll(CommandChanges.addresses(file)));
      for (var service : changed) {
        var file = files.services().get(service.name());
        if (file != null) {
          merges.put(service.name(), CommandChanges.merge(file, service.spec(), taken, networks));
        }
      }
    }
    return new KeptChanges(files, merges, List.of(), resets);
  }

  KeptChanges withData(List<StackChange> rows) {
    return new KeptChanges(files, merges, rows, resets);
  }

  private static UnaryOperator<String> networkNames(PlanContext context) {
    var names = new TreeMap<String, String>();
    context.get(NetworksApi.list()).forEach(network -> names.put(network.id(), network.name()));
    return id -> names.getOrDefault(id, id);
  }

  /// Names what `up` would keep in these services, and cannot bring back after their removal.
  public static void warnOfLoss(PlanContext context, List<Service> leaving) {
    for (var service : leaving) {
      var names = service.spec().setByCommand();
      if (names.isEmpty()) {
        continue;
      }
      var lost =
          ServiceSetting.of(service.spec(), networkNames(context)).values().stream()
              .filter(setting -> names.contains(setting.name()))
              .filter(setting ->
                  setting.kind() != SettingKind.IMAGE && setting.kind() != SettingKind.FIELD)
              .map(KeptChanges::shown)
              .collect(joining(", "));
      if (!lost.isEmpty()) {
        context.warn(
            "warning: the next `skep up` will not bring back these settings of %s, which came from commands and are not in the Compose file: %s"
                .formatted(service.name(), lost));
      }
    }
  }

  /// Whether the file of a secret or config has an edit that is not deployed.
  public boolean hasEditedFile() {
    return data.stream().anyMatch(row -> row.details().contains(StackChange.FILE_IS_EDITED));
  }

  /// What is to be deployed.
  StackSpecs specs() {
    var services = new TreeMap<>(files.services());
    if (!resets) {
      merges.forEach((name, merge) -> services.put(name, merge.spec()));
    }
    return files.withServices(services);
  }

  public void show(PlanContext context) {
    var note = resets ? ", and --reset does not" : "";
    data.forEach(row -> context.line(KeptData.line(row) + note));
    merges.forEach((name, merge) -> {
      var overruled = merge.overruled().stream().filter(each -> !isStart(each)).toList();
      if (!overruled.isEmpty()) {
        context.warn(
            "warning: the file overrules what was set by command in %s: %s"
                .formatted(
                    name, overruled.stream().map(KeptChanges::shown).collect(joining(", "))));
      }
      if (!merge.kept().isEmpty()) {
        context.line(
            "%s %s what was set by command: %s"
                .formatted(
                    name,
                    resets ? "drops" : "keeps",
                    merge.kept().stream().map(KeptChanges::shown).collect(joining(", "))));
      }
    });
    var lines = KeptLines.of(files.stack(), merges.values());
    if (!lines.isEmpty() && !resets) {
      context.line("`skep up --reset` drops that. These lines would put it into the file:");
      lines.lines().forEach(context::line);
    }
  }

  /// Starting a stopped service is what `up` is for.
  private static boolean isStart(Overruled change) {
    return change
        .byCommand()
        .filter(setting -> setting.kind().isScale() && !setting.value().isTrue())
        .isPresent();
  }

  private static String shown(ServiceSetting setting) {
    return (setting.name() + " " + KeptLines.shown(setting)).strip();
  }

  private static String shown(Overruled change) {
    if (change.byCommand().isEmpty()) {
      return change.name() + " (comes back)";
    }
    if (change.byFile().isEmpty()) {
      return change.name() + " (removed)";
    }
    var after = KeptLines.shown(change.byFile().get());
    return after.isEmpty()
        ? change.name()
        : "%s (%s -> %s)"
            .formatted(change.name(), KeptLines.shown(change.byCommand().get()), after);
  }
}
