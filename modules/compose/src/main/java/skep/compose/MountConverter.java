package skep.compose;

import static skep.compose.StackSpecs.isExternal;
import static skep.compose.StackSpecs.labels;
import static skep.compose.StackSpecs.scoped;
import static skep.compose.StackSpecs.texts;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import skep.compose.StackSpecs.Document;
import skep.spec.ServiceParts;
import skep.text.Value;

/// Converts the mounts, secrets and configs of one service.
final class MountConverter {
  private final ServiceReader reader;
  private final String stack;
  private final ComposeNode service;
  private final ComposeNode file;

  MountConverter(ServiceReader reader) {
    this.reader = reader;
    this.stack = reader.stack();
    this.service = reader.service();
    this.file = reader.project().tree();
  }

  Value mounts() {
    var mounts = new ArrayList<Value>();
    for (var volume : service.items("volumes")) {
      mounts.add(mount(volume));
    }
    for (var tmpfs : service.texts("tmpfs")) {
      mounts.add(tmpfs(tmpfs));
    }
    return new Value.Items(mounts);
  }

  private Value mount(ComposeNode volume) {
    var type = volume.has("type") ? volume.text("type") : "volume";
    var source = volume.text("source");
    boolean isNamed = type.equals("volume") && !source.isEmpty();

    for (var options : List.of("bind", "volume", "tmpfs", "image")) {
      // The z of `data:/x:z` stands under bind, also for a volume.
      boolean isGiven =
          volume.fields(options).entrySet().stream()
              .anyMatch(
                  each -> !each.getKey().equals("selinux") && each.getValue().toValue().isTrue());
      if (isGiven && !options.equals(type)) {
        fault(volume, "%s options do not fit a mount of type %s".formatted(options, type));
      }
    }
    Value mount;
    try {
      mount =
          ServiceParts.mount(
              type,
              isNamed ? scoped(stack, file, "volumes", source) : source,
              volume.text("target"),
              volume.text("read_only").equals("true"));
    } catch (IllegalArgumentException e) {
      reader.faults().fault(volume.place(), reader.path("volumes"), e);
      return Value.nothing();
    }
    var options = volume.get(type).orElse(ComposeNode.text("", volume.place()));
    mount = mount.withFilled("Consistency", Value.of(volume.text("consistency")));
    return switch (type) {
      case "volume" -> isNamed ? mount.with("VolumeOptions", named(options, source)) : mount;
      case "bind" -> {
        var bound =
            mount
                .withFilled("BindOptions.Propagation", Value.of(options.text("propagation")))
                .withFilled("BindOptions.CreateMountpoint", texts(options, "create_host_path"));
        yield options.has("recursive")
            ? ServiceParts.recursive(bound, options.text("recursive"))
            : bound;
      }
      case "tmpfs" ->
          mount
              .withFilled(
                  "TmpfsOptions.SizeBytes", reader.read(options, "size", ServiceParts::size))
              .withFilled("TmpfsOptions.Mode", texts(options, "mode"));
      case "image" -> mount.withFilled("ImageOptions.Subpath", Value.of(options.text("subpath")));
      default -> {
        fault(volume, "skep has no mounts of type " + type);
        yield mount;
      }
    };
  }

  private void fault(ComposeNode volume, String message) {
    reader.faults().fault(volume.place(), reader.path("volumes"), message);
  }

  /// Options of a volume that has a name: its own, and those of the file's volumes.
  private Value named(ComposeNode own, String source) {
    var known = file.fields("volumes").getOrDefault(source, ComposeNode.text("", own.place()));
    var options =
        new Document().with("NoCopy", texts(own, "nocopy")).with("Subpath", own.text("subpath"));
    if (!isExternal(known)) {
      var all = new TreeMap<>(labels(stack, known, "labels").fields());
      all.putAll(texts(own, "labels").fields());
      options.always("Labels", new Value.Fields(all));
      if (known.has("driver") || known.has("driver_opts")) {
        options.always(
            "DriverConfig",
            new Document()
                .with("Name", known.text("driver"))
                .with("Options", texts(known, "driver_opts"))
                .value());
      }
    }
    return options.value();
  }

  private Value tmpfs(String text) {
    try {
      return ServiceParts.tmpfs(text);
    } catch (IllegalArgumentException e) {
      reader.fault("tmpfs", String.valueOf(e.getMessage()));
      return Value.nothing();
    }
  }

  Value files(String kind, String field) {
    var files = new ArrayList<Value>();
    for (var use : service.items(kind)) {
      var source = use.text("source");
      files.add(
          ServiceParts.file(
              field,
              scoped(stack, file, kind, source),
              use.isSet("target") ? use.text("target") : source,
              use.text("uid"),
              use.text("gid"),
              texts(use, "mode")));
    }
    files.sort(Comparator.comparing(each -> each.get(field + "Name").text()));
    return new Value.Items(files);
  }
}
