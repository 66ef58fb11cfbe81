package skep.shell.service;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.core.deployments.RolloutJudge.RolloutGoal;
import skep.health.NaturalOrder;
import skep.health.ScheduleText;
import skep.model.JobSchedule;
import skep.model.ScheduleStatus;
import skep.model.Service;
import skep.model.Service.ServiceStatus;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.shell.service.RunTable.RunStep;

/// `skep job ...`: services that run to completion, once or on a schedule.
public final class JobCommands {
  private static final List<String> FILTERS = List.of("id", "label", "mode", "name");

  private JobCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("job ls", "List jobs with their last and next run")
            .flags(OutputFlags.LIST)
            .examples("skep job ls")
            .reads()
            .runs(JobCommands::runLs),
        Command.of("job run", "Run a job now, and wait until it has completed")
            .takes(Positionals.one("JOB"))
            .flags(ConvergenceWait.DETACH, ConvergenceWait.QUIET, ConvergenceWait.TIMEOUT)
            .examples("skep job run backup")
            .dryRun()
            .changesProject()
            .runs(JobCommands::runNow));
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var jobs =
        context
            .get(ServicesApi.withStatus().filtered(OutputFlags.filters(arguments, FILTERS)))
            .stream()
            .filter(service -> service.spec().mode().isJob())
            .sorted(Comparator.comparing(Service::name, NaturalOrder.ORDER))
            .toList();
    var listing =
        Listing.of(jobs)
            .column("Name", Service::name)
            .column("Schedule", job -> job.schedule().map(JobSchedule::cron).orElse(""))
            .column("TimeZone", job -> job.schedule().map(JobSchedule::timeZone).orElse("UTC"))
            .column("LastRun", JobCommands::lastRun)
            .column("Result", JobCommands::result)
            .column("NextRun", job -> job.scheduleStatus().map(ScheduleText::next).orElse(""))
            .wide("ID", job -> OutputFlags.shortId(job.id()))
            .time("LastRunAt", JobCommands::lastRunAt)
            .time("NextRunAt", job -> job.scheduleStatus().flatMap(ScheduleStatus::nextRun));
    OutputFlags.list(context, arguments, listing);
    return Exit.OK;
  }

  private static Optional<Instant> lastRunAt(Service job) {
    return job.scheduleStatus().isPresent()
        ? job.scheduleStatus().get().lastRun()
        : job.jobStatus().flatMap(Service.JobStatus::lastExecution);
  }

  private static String lastRun(Service job) {
    return job.scheduleStatus()
        .map(ScheduleText::last)
        .or(() -> lastRunAt(job).map(at -> ScheduleText.time("UTC", at)))
        .orElse("never");
  }

  private static String result(Service job) {
    return job.scheduleStatus()
        .map(ScheduleText::result)
        .or(() -> job.serviceStatus().map(ServiceStatus::state))
        .orElse("");
  }

  private static Exit runNow(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    var job = context.get(ServicesApi.get(name));
    if (!job.spec().mode().isJob()) {
      throw new UserError(
          Exit.FAILED,
          name + " is not a job",
          "`skep run %s COMMAND` runs a command in a container like its own".formatted(name));
    }
    var run = RunSteps.perform(context, RunStep.REPLACE, job).withName(name);
    context.line(name);
    return arguments.isOn("--detach")
        ? Exit.OK
        : ConvergenceWait.run(context, arguments, run, RolloutGoal.ALL_TASKS);
  }
}
