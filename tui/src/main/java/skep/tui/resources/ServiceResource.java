package skep.tui.resources;

import static skep.tui.resources.MenuField.require;
import static skep.tui.resources.ProposedAction.plain;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.base.SecretText;
import skep.base.text.ShellWords;
import skep.health.CauseText;
import skep.health.SafeText;
import skep.health.ScheduleText;
import skep.health.ServiceHealth;
import skep.health.VolumeText;
import skep.health.problems.SwarmUsage.LoadHistory;
import skep.model.ClusterObject;
import skep.model.ServiceSpec;
import skep.protocol.model.SeriesKind;
import skep.text.ImageName;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.Amounts;
import skep.tui.lists.DashRows;
import skep.tui.lists.Figures;
import skep.tui.lists.Ref;
import skep.tui.lists.ServiceFacts;
import skep.tui.lists.SharedCells;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The services: their columns, keys and actions.
public final class ServiceResource implements Resource {
  private static final String TRAFFIC = "TRAFFIC";

  private static final int SAMPLES = 8;
  private static final double CORE = 100;

  @Override
  public Optional<String> title(DashRows dashRows, Ref ref) {
    return dashRows.object(ref).map(ClusterObject::name);
  }

  @Override
  public Optional<NextStep> open(DashRows dashRows, Ref ref) {
    var rollout = dashRows.health().service(ref.id()).map(row -> row.service().rollout());
    boolean isUpdating = rollout.filter(it -> it.isUpdating() || it.isPaused()).isPresent();
    return Optional.of((isUpdating ? ResourcePage.ROLLOUT : ResourcePage.SERVICE).of(ref));
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE, Inspect.SHELL, Inspect.WHY);
  }

  @Override
  public List<MenuAction> menu() {
    return List.of(
        MenuAction.of('s', "scale ...", ServiceResource::scale)
            .refusedBy(ServiceResource::refusalOfGlobal)
            .asking(
                MenuField.of("replicas")
                    .startingWith(current(spec -> String.valueOf(spec.mode().replicas())))),
        MenuAction.of('i', "change the image ...", ServiceResource::setImage)
            .asking(
                MenuField.of("image")
                    .completedAfter("service update {} --image ")
                    .startingWith(current(spec -> spec.taskTemplate().containerSpec().image()))),
        rollBackAction(),
        restartAction(),
        VariableAction.of('v'),
        MenuAction.of('p', "stop", ServiceResource::stop)
            .when(any(row -> row.desired() > 0 && isReplicated(row)))
            .refusedBy(ServiceResource::refusalOfGlobal),
        MenuAction.of('t', "start", ServiceResource::start)
            .when(any(row -> row.desired() == 0 && isReplicated(row)))
            .refusedBy(ServiceResource::refusalOfGlobal),
        MenuAction.of('c', "run a command in a new task ...", ServiceResource::runOnce)
            .when(Selection::isOne)
            .asking(MenuField.of("command")),
        MenuAction.of('n', "run the job now", ServiceResource::runJob)
            .when(ServiceResource::areJobs),
        MenuAction.of('l', "listen: publish a port ...", ServicePorts::publishPort)
            .when(ServiceResource::canListen)
            .asking(MenuField.of("published port and the container's, such as 8080:80")),
        MenuAction.of('h', "publish a host name ...", ServicePorts::publishName)
            .when(ServiceResource::canListen)
            .asking(
                MenuField.of("name and container port, such as example.com:80/https, or /http")),
        MenuAction.of('w', "withdraw a port or a host name ...", ServicePorts::withdraw)
            .when(it -> it.isOne() && !ServicePorts.of(it).published(Optional.empty()).isEmpty())
            .asking(ServicePorts.withdrawalField()),
        forwardAction(),
        MenuAction.of('r', "remove", ServiceResource::remove),
        MenuAction.of(
                'o',
                "its project: releases, maintenance, backup ...",
                it -> new NextStep.OpenMenu(project(it.dashRows(), it.first()).orElse(it.first())))
            .when(it -> it.isOne() && project(it.dashRows(), it.first()).isPresent())
            .refusedOnlyBy(it -> it.dashRows().rights().toRead(it.first())));
  }

  public static MenuAction rollBackAction() {
    return MenuAction.of('b', "roll back to the version before", ServiceResource::rollBack)
        .refusedIf(any(row -> row.service().previousSpec().isEmpty()), "no earlier version");
  }

  public static MenuAction restartAction() {
    return MenuAction.of('f', "force an update: replace every task", ServiceResource::restart);
  }

  public static MenuAction forwardAction() {
    return MenuAction.of('d', "forward a port to this machine ...", ServicePorts::forward)
        .when(ServiceResource::canListen)
        .asking(ServicePorts.forwardField());
  }

  /// The project of a service, if it has one.
  public static Optional<Ref> project(DashRows dashRows, Ref service) {
    var stack = dashRows.object(service).map(ClusterObject::stack);
    return stack.filter(name -> !name.isEmpty()).map(Ref::stack);
  }

  public static Table<ServiceHealth> of(DashRows dashRows, List<ServiceHealth> rows) {
    var columns = new ArrayList<>(columns(dashRows));
    if (dashRows.swarm().ports().isEmpty() && dashRows.swarm().routes().isEmpty()) {
      columns.removeIf(column -> column.title().equals(TRAFFIC));
    }
    return Table.of(columns, rows, Ref::of).labelled(row -> row.service().spec().labels());
  }

  private static List<Column<ServiceHealth>> columns(DashRows dashRows) {
    ToDoubleFunction<ServiceHealth> traffic =
        row ->
            new Figures(dashRows, SeriesKind.SERVICE, row.name(), List.of(row))
                .traffic()
                .orElse(-1.0);
    return List.of(
        Column.text("NAME", 8, 0, row -> Cell.of(row.name())),
        Column.number("READY", 5, 0, ServiceResource::replicas, row -> row.running()),
        Column.text("STATE", 8, 0, row -> new Cell(row.word(), Style.of(row.tone()))),
        Column.text("IMAGE", 10, 2, row -> Cell.of(SharedCells.image(row))),
        Column.amount(TRAFFIC, 7, 2, traffic, rate -> Cell.of(Amounts.rate(rate) + "/s")),
        Column.amount("CPU", 4, 3, row -> newest(load(row, dashRows).cpu()), SharedCells::cores),
        Column.amount("MEM", 5, 3, row -> newest(load(row, dashRows).memory()), SharedCells::bytes),
        Column.text("LOAD", SAMPLES, 4, row -> Cell.dim(spark(load(row, dashRows).cpu()))),
        Column.text("MODE", 10, 5, row -> Cell.dim(mode(row))),
        Column.wide("PORTS/NOTE", 18, 1, row -> note(row, dashRows)));
  }

  private static LoadHistory load(ServiceHealth row, DashRows dashRows) {
    return dashRows.swarm().usage().history(row.service().id());
  }

  private static double newest(List<Double> samples) {
    return samples.isEmpty() ? -1 : samples.getLast();
  }

  /// Draws the last samples. The scale ends at one core, or at the peak if that is higher.
  private static String spark(List<Double> cpu) {
    double most = cpu.stream().mapToDouble(value -> value).max().orElse(0);
    return Amounts.spark(
        cpu.subList(Math.max(0, cpu.size() - SAMPLES), cpu.size()), Math.max(CORE, most));
  }

  private static Cell replicas(ServiceHealth row) {
    var text = row.running() + "/" + row.desired();
    return new Cell(text, row.running() == row.desired() ? Style.PLAIN : Style.of(row.tone()));
  }

  private static String addresses(ServiceHealth row, DashRows dashRows) {
    return Stream.concat(ServiceFacts.urls(dashRows, row).stream(), Stream.of(row.ports()))
        .filter(text -> !text.isEmpty())
        .collect(Collectors.joining(", "));
  }

  private static String mode(ServiceHealth row) {
    var mode = row.service().spec().mode();
    return mode.isJob() ? "job" : mode.isReplicated() ? "replicated" : "global";
  }

  private static Cell note(ServiceHealth row, DashRows dashRows) {
    var nodes = dashRows.swarm().objects().nodes().values();
    var cause = CauseText.behindLink(row, nodes).orElseGet(() -> CauseText.of(row));
    var progress = SharedCells.progress(row);
    if (progress.isPresent()) {
      return new Cell(progress.get() + (cause.isEmpty() ? "" : " " + cause), Style.WARN);
    }
    var calm =
        row.service()
            .scheduleStatus()
            .map(ScheduleText::summary)
            .orElseGet(() -> addresses(row, dashRows));
    return cause.isEmpty() ? Cell.of(calm) : new Cell(cause, Style.of(row.tone()));
  }

  @Override
  public void describe(DashRows dashRows, Ref ref, Describe text) {
    dashRows.health().service(ref.id()).ifPresent(it -> describe(dashRows, it, text));
  }

  private static void describe(DashRows dashRows, ServiceHealth row, Describe text) {
    var service = row.service();
    var spec = service.spec();
    var template = spec.taskTemplate();
    text.add("Name", spec.name());
    text.add("ID", service.id());
    text.add("State", row.word() + " " + row.running() + "/" + row.desired());
    text.add("Reason", row.reason());
    var mode = spec.mode();
    text.add("Mode", mode.word() + (mode.isReplicated() ? ", " + mode.replicas() : ""));
    text.add("Image", template.containerSpec().image());
    var container = template.containerSpec();
    text.add(
        "Command",
        SecretText.command(
            Stream.concat(container.command().stream(), container.args().stream()).toList()));
    text.add("Ports", row.ports());
    for (var mount : container.mounts()) {
      var source = (mount.type() + " " + mount.source()).strip();
      text.add("Mount", source + " at " + mount.target() + (mount.readOnly() ? ", read-only" : ""));
    }
    container
        .env()
        .forEach(variable -> text.add("Variable", SafeText.line(SecretText.word(variable))));
    for (var volume : dashRows.swarm().data().volumesOf(spec.name())) {
      text.add("Volume", volume.name() + ", " + VolumeText.location(volume));
    }
    text.add("Constraints", String.join(", ", template.placement().constraints()));
    text.add("Max per node", Describe.positive(template.placement().maxReplicas()));
    for (var update : spec.updateConfig().stream().toList()) {
      var pace = update.parallelism() + " at a time, " + update.order();
      text.add("Update", pace + ", on failure " + update.failureAction());
    }
    text.labels("Labels", spec.labels());
    text.add("Created", dashRows.age(service.createdAt()) + " ago");
    text.add("Changed", dashRows.age(service.updatedAt()) + " ago");
    text.tasks(dashRows.health().tasksOfService(service.id()));
  }

  @Override
  public void why(DashRows dashRows, Ref ref, Describe text) {
    text.whyTasks(dashRows.health().tasksOfService(ref.id()));
  }

  private static Predicate<Selection> any(Predicate<ServiceHealth> test) {
    return it -> it.services().stream().anyMatch(test);
  }

  /// Presets a field with a part of the first service's spec.
  private static Function<Selection, String> current(Function<ServiceSpec, String> part) {
    return it ->
        it.services().isEmpty() ? "" : part.apply(it.services().getFirst().service().spec());
  }

  private static boolean isReplicated(ServiceHealth row) {
    return row.service().spec().mode().isReplicated();
  }

  private static String refusalOfGlobal(Selection chosen) {
    return chosen.services().stream().allMatch(ServiceResource::isReplicated) ? "" : "global";
  }

  private static boolean canListen(Selection chosen) {
    return chosen.isOne() && !areJobs(chosen);
  }

  private static boolean areJobs(Selection chosen) {
    return chosen.services().stream().allMatch(row -> row.service().spec().mode().isJob());
  }

  private static ProposedAction scale(Selection chosen) {
    require(chosen.typed().matches("\\d{1,9}"), "not a number of replicas; type one such as 3");
    var pairs = chosen.names().stream().map(name -> name + "=" + chosen.typed()).toList();
    return plain(
        "scale " + chosen.list() + " to " + chosen.typed(),
        ServiceEffects.scale(chosen),
        List.of("service scale --detach " + String.join(" ", pairs)));
  }

  private static ProposedAction setImage(Selection chosen) {
    require(ImageName.isValid(chosen.typed()), "not an image; type NAME[:TAG], NAME in lower case");
    return plain(
        "update " + chosen.list(),
        ServiceEffects.replace(chosen, "with image " + chosen.typed()),
        chosen.each("service update --detach --image " + ShellWords.quoted(chosen.typed())));
  }

  private static ProposedAction stop(Selection chosen) {
    var effects = List.of("all tasks stop; `start` brings back as many as there were");
    return chosen.together("stop", effects, "service stop --detach");
  }

  private static ProposedAction start(Selection chosen) {
    var effects = List.of("as many tasks start as there were before it was stopped");
    return chosen.together("start", effects, "service start --detach");
  }

  private static ProposedAction runOnce(Selection chosen) {
    require(!ShellWords.split(chosen.typed()).isEmpty(), "type a command");
    return plain(
        "run a command as " + chosen.list(),
        List.of("a new task with its image, settings and data runs it once"),
        List.of("run " + chosen.list() + " " + chosen.typed()));
  }

  private static ProposedAction runJob(Selection chosen) {
    return plain(
        "run " + chosen.list() + " now",
        List.of("starts a run; the schedule stays as it is"),
        chosen.each("job run --detach"));
  }

  private static ProposedAction rollBack(Selection chosen) {
    return chosen.oneByOne(
        "roll back", ServiceEffects.rollBack(chosen), "service rollback --detach");
  }

  private static ProposedAction restart(Selection chosen) {
    var effects = ServiceEffects.replace(chosen, "one after the other, as its update settings say");
    return chosen.oneByOne("replace every task of", effects, "service update --detach --force");
  }

  private static ProposedAction remove(Selection chosen) {
    return chosen.removal(
        ServiceEffects.remove(chosen, chosen.services()), List.of("service rm " + chosen.list()));
  }
}
