package skep.spec.template;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.NodeDescription;
import skep.model.ServiceSpec;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.SecretReference;
import skep.model.Task;
import skep.spec.template.Template.Absent;
import skep.spec.template.Template.Budget;
import skep.spec.template.Template.TemplateException;
import skep.text.Value;

/// Expands the templates of a task for its node, as Swarm does: `{{.Node.Hostname}}` in
/// environment, hostname and mounts, and secrets and configs that have the template driver
/// `golang`.
///
/// Templates work on bytes, like Go's strings: each character in them is one byte. So a file that
/// is not text comes out as it was.
public final class TaskTemplate implements UnaryOperator<String> {
  /// Steps and bytes for all texts of a task, or for one file: some tens of milliseconds.
  private static final long WORK = 16_000_000;

  /// Limit of an expanded file, as for a config.
  private static final int FILE_BYTES_MAX = 1_024_000;

  private final Task task;
  private final Value fields;

  /// Shared by all texts of the task, because a node holds their results at once.
  private final Budget ofTexts = new Budget(WORK);

  public TaskTemplate(Task task, NodeDescription node) {
    var nodeId = task.nodeId().orElse("");
    var labels = new TreeMap<String, Value>();
    task.serviceLabels().forEach((name, value) -> labels.put(bytes(name), Value.of(bytes(value))));
    this.task = task;
    this.fields =
        Value.noFields()
            .with("Service.ID", task.serviceId())
            .with("Service.Name", task.serviceName())
            .with("Service.Labels", new Value.Fields(labels))
            .with("Node.ID", nodeId)
            .with("Node.Hostname", bytes(node.hostname()))
            .with("Node.Platform.Architecture", node.platform().architecture())
            .with("Node.Platform.OS", node.platform().os())
            .with("Task.ID", task.id())
            .with("Task.Name", task.name() + "." + task.id())
            .with("Task.Slot", task.slot() > 0 ? String.valueOf(task.slot()) : nodeId);
  }

  /// A text of the task's spec with its templates expanded.
  ///
  /// @throws TemplateException for a template that cannot be expanded
  @Override
  public String apply(String text) {
    return text.contains("{{")
        ? new String(
            expand(bytes(text), new TaskFunctions(false, (_, _) -> ""), ofTexts)
                .getBytes(ISO_8859_1),
            UTF_8)
        : text;
  }

  /// Expands the templates of a service for a made-up task, so that a mistake is found before there
  /// are tasks.
  ///
  /// @throws TemplateException for a template that cannot be expanded
  public static void check(ServiceSpec spec) {
    var sample =
        ModelJson.read(
            Task.class,
            "{\"ID\":\"task\",\"Slot\":1,\"NodeID\":\"node\",\"Spec\":{\"ContainerSpec\":{}}}");
    var task =
        sample
            .withServiceName(spec.name())
            .withServiceLabels(spec.labels())
            .withSpec(spec.taskTemplate());
    var template = new TaskTemplate(task, NodeDescription.UNKNOWN);
    var container = spec.taskTemplate().containerSpec();
    Stream.of(
            container.env().stream(),
            Stream.of(container.hostname()),
            container.mounts().stream().map(ContainerSpec.Mount::source),
            container.mounts().stream().map(ContainerSpec.Mount::target),
            container.mounts().stream()
                .flatMap(ContainerSpec.Mount::options)
                .flatMap(TaskTemplate::texts),
            texts(container.options()))
        .flatMap(texts -> texts)
        .forEach(template::apply);
  }

  /// Checks the templates in one text of a spec, without expanding them.
  ///
  /// @throws TemplateException for a template that cannot be parsed
  public static void checkSyntax(String text) {
    if (text.contains("{{")) {
      Template.compile(bytes(text), new TaskFunctions(false, (_, _) -> ""));
    }
  }

  /// All texts in a value, at any depth.
  private static Stream<String> texts(Value value) {
    return value instanceof Value.Text(var text)
        ? Stream.of(text)
        : Stream.concat(value.items().stream(), value.fields().values().stream())
            .flatMap(TaskTemplate::texts);
  }

  /// Files with their templates expanded.
  ///
  /// @param data of the task's secrets and configs, by version id
  /// @throws TemplateException naming the secret or config; the reason never quotes a secret
  public SortedMap<String, FileSpec> files(SortedMap<String, FileSpec> data) {
    var expanded = new TreeMap<>(data);
    for (var use : task.spec().containerSpec().files()) {
      var spec = data.get(use.dataId());
      if (spec != null && spec.templating().isPresent()) {
        try {
          expanded.put(use.dataId(), file(spec, data));
        } catch (TemplateException e) {
          throw fault(use instanceof SecretReference, spec, e);
        }
      }
    }
    return Collections.unmodifiableSortedMap(expanded);
  }

  /// Checks the template of a secret or config as far as this is possible without a task.
  ///
  /// @throws TemplateException as {@link #files}
  public static void check(boolean isSecret, FileSpec spec) {
    try {
      Template.compile(new String(spec.bytes(), ISO_8859_1), new TaskFunctions(true, (_, _) -> ""));
    } catch (TemplateException e) {
      throw fault(isSecret, spec, e);
    }
  }

  /// What is wrong with a template may quote it.
  private static TemplateException fault(boolean isSecret, FileSpec spec, TemplateException e) {
    return new TemplateException(
        isSecret
            ? "secret %s: its template has a fault".formatted(spec.name())
            : "config %s: %s".formatted(spec.name(), e.getMessage()));
  }

  private FileSpec file(FileSpec spec, SortedMap<String, FileSpec> data) {
    var functions = new TaskFunctions(true, (name, argument) -> lookUp(name, argument, data));
    var made =
        expand(new String(spec.bytes(), ISO_8859_1), functions, new Budget(WORK))
            .getBytes(ISO_8859_1);
    if (made.length >= FILE_BYTES_MAX) {
      throw new TemplateException(
          "template: it makes a file of %d bytes, at most %d are possible"
              .formatted(made.length, FILE_BYTES_MAX - 1));
    }
    return spec.withData(Base64.getEncoder().encodeToString(made));
  }

  /// The value of an environment variable, or the data of a secret or config by its target.
  private String lookUp(String function, String name, SortedMap<String, FileSpec> data) {
    var container = task.spec().containerSpec();
    if (function.equals("env")) {
      return container.env().stream()
          .filter(variable -> bytes(variable).startsWith(name + "="))
          .map(variable -> bytes(apply(variable)).substring(name.length() + 1))
          .reduce("", (_, last) -> last);
    }
    var files = function.equals("secret") ? container.secrets() : container.configs();
    return files.stream()
        .filter(use -> bytes(use.file().name()).equals(name))
        .flatMap(use -> Optional.ofNullable(data.get(use.dataId())).stream())
        .map(spec -> new String(spec.bytes(), ISO_8859_1))
        .findFirst()
        .orElseThrow(() ->
            new TemplateException(
                "template: the task has no %s of that target".formatted(function)));
  }

  private String expand(String source, Functions functions, Budget budget) {
    return Template.compile(source, functions).render(fields, Absent.REFUSED, budget);
  }

  private static String bytes(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  /// Go's functions, `join`, and in files `env`, `secret` and `config`.
  private static final class TaskFunctions extends Functions {
    private static final List<String> IN_FILES = List.of("env", "secret", "config");

    private final boolean isFile;
    private final BinaryOperator<String> lookup;

    /// @param lookup the value for one of those functions and its argument
    TaskFunctions(boolean isFile, BinaryOperator<String> lookup) {
      this.isFile = isFile;
      this.lookup = lookup;
    }

    @Override
    boolean has(String name) {
      return name.equals("join") || (isFile && IN_FILES.contains(name)) || super.has(name);
    }

    @Override
    Value call(String name, List<Value> arguments, Budget budget) {
      if (name.equals("join")) {
        var separator = shown(argument(name, arguments, 0), budget);
        return Value.of(joined(arguments.subList(1, arguments.size()), separator, budget));
      }
      if (IN_FILES.contains(name)) {
        return Value.of(lookup.apply(name, argument(name, arguments, 0).text()));
      }
      var value = super.call(name, arguments, budget);
      // All maps are labels: an absent one is empty, as in Go.
      return name.equals("index") && !value.isPresent() ? Value.of("") : value;
    }
  }
}
