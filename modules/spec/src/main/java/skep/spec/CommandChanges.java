package skep.spec;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.spec.ServiceSetting.SettingKind;
import skep.text.ImageName;
import skep.text.JsonText;
import skep.text.Value;

/// The three-way merge of a service's file, what the file last said, and what commands have changed
/// since. The leader records the names of the settings that commands change, so every other setting
/// of a deployed spec is what the file last said.
///
/// The client merges, because only it can tell `replicas: 1` from the default. Hashes of the last
/// file are not stored, because they would let a guessed password be verified.
///
/// @param spec the file's document with what is kept
/// @param kept the settings that commands have set and the file does not
/// @param overruled changes by command that end with this deployment
public record CommandChanges(Value spec, List<ServiceSetting> kept, List<Overruled> overruled) {
  private static final String FIELD = "SkepSetByCommand";
  private static final String PORT_OPTIONS = "SkepIngress";

  /// Beyond this many names, those of removed settings are forgotten.
  private static final int NAMES_MAX = 200;

  /// @param byCommand empty if a command has removed the setting
  /// @param byFile empty if the service will not have it
  public record Overruled(
      String name, Optional<ServiceSetting> byCommand, Optional<ServiceSetting> byFile) {}

  /// `after` with the record of what commands have changed, this one included.
  ///
  /// @param networkNames the name of a network by its id or name
  public static ServiceSpec recorded(
      ServiceSpec before, ServiceSpec after, UnaryOperator<String> networkNames) {
    if (before.rules().usesProjectFiles() && !after.rules().usesProjectFiles()) {
      // `docker stack deploy` replaces whole specs by the same request.
      return after.withSetByCommand(List.of());
    }
    var old = ServiceSetting.of(before, networkNames);
    var now = ServiceSetting.of(after, networkNames);
    var names = new TreeSet<>(old.keySet());
    names.addAll(now.keySet());
    names.removeIf(name -> now.containsKey(name) && now.get(name).equals(old.get(name)));
    names.addAll(before.setByCommand());
    if (names.size() > NAMES_MAX) {
      names.retainAll(now.keySet());
    }
    return after.withSetByCommand(List.copyOf(names));
  }

  /// `after`, which a deployment brings, without the names of the settings that it changes. Those
  /// come from the file or its variables.
  public static ServiceSpec deployed(
      ServiceSpec before, ServiceSpec after, UnaryOperator<String> networkNames) {
    if (after.setByCommand().isEmpty()) {
      return after;
    }
    var old = ServiceSetting.of(before, networkNames);
    var now = ServiceSetting.of(after, networkNames);
    return after.withSetByCommand(
        after.setByCommand().stream()
            .filter(name -> Objects.equals(old.get(name), now.get(name)))
            .toList());
  }

  /// The names of the ports and routes in a document. One service can have each.
  public static Set<String> addresses(Value file) {
    var settings = ServiceSetting.of(read(file), name -> name);
    settings
        .values()
        .removeIf(setting ->
            setting.kind() != SettingKind.ROUTE
                && !(setting.kind() == SettingKind.PORT
                    && setting.value().get("PublishedPort").isTrue()
                    && !setting.value().get("PublishMode").text().equals("host")));
    return new TreeSet<>(settings.keySet());
  }

  /// @param file the service's document as the files have it now
  /// @param taken {@link #addresses} that the files give to any service
  /// @param networkNames the name of a network by its id or name
  public static CommandChanges merge(
      Value file, ServiceSpec deployed, Set<String> taken, UnaryOperator<String> networkNames) {
    var wanted = ServiceSetting.of(read(file), networkNames);
    var present = ServiceSetting.of(deployed, networkNames);
    var spec = file;
    var kept = new ArrayList<ServiceSetting>();
    var overruled = new ArrayList<Overruled>();
    for (var name : deployed.setByCommand()) {
      var byCommand = Optional.ofNullable(present.get(name));
      var byFile = Optional.ofNullable(wanted.get(name));
      if (agree(byCommand, byFile)) {
        continue;
      }
      if (byCommand.isPresent() && stays(byCommand.get(), byFile, file, taken)) {
        kept.add(byCommand.get());
        spec = byCommand.get().putInto(spec);
      } else {
        overruled.add(new Overruled(name, byCommand, byFile));
      }
    }
    var names = kept.stream().map(ServiceSetting::name).toList();
    return new CommandChanges(
        spec.with(FIELD, names.isEmpty() ? Value.nothing() : Value.ofTexts(names)),
        List.copyOf(kept),
        List.copyOf(overruled));
  }

  private static boolean agree(Optional<ServiceSetting> command, Optional<ServiceSetting> file) {
    return command.equals(file)
        || (command.isPresent()
            && file.isPresent()
            && file.get().kind() == SettingKind.IMAGE
            && ImageName.isPinned(command.get().value().text(), file.get().value().text()));
  }

  private static boolean stays(
      ServiceSetting setting, Optional<ServiceSetting> byFile, Value file, Set<String> taken) {
    var value = setting.value();
    return switch (setting.kind()) {
      case IMAGE, FIELD -> false;
      // The document tells `replicas: 1` from the default. A stopped service is started.
      case REPLICAS, COMPLETIONS ->
          byFile.isPresent() && !file.at(setting.kind().path()).isPresent() && value.isTrue();
      // A file cannot set the options of a port.
      case PORT ->
          byFile.isPresent()
              ? byFile.get().value().equals(value.with(PORT_OPTIONS, Value.nothing()))
              : !taken.contains(setting.name());
      default -> byFile.isEmpty() && !taken.contains(setting.name());
    };
  }

  /// A service's document as a spec.
  public static ServiceSpec read(Value file) {
    return ModelJson.read(ServiceSpec.class, JsonText.write(withoutNulls(file)));
  }

  private static Value withoutNulls(Value value) {
    if (!(value instanceof Value.Fields(var given))) {
      return value;
    }
    var fields = new LinkedHashMap<>(given);
    fields.values().removeIf(field -> !field.isPresent());
    fields.replaceAll((_, field) -> withoutNulls(field));
    return new Value.Fields(fields);
  }
}
