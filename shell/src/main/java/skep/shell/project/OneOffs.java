package skep.shell.project;

import java.util.List;
import java.util.TreeMap;
import skep.client.ApiException;
import skep.common.ServicesApi;
import skep.core.orchestrator.ContainerLabels;
import skep.model.Service;
import skep.shell.command.CommandContext;
import skep.shell.service.LeftJobs;

/// The jobs of `skep compose run`. They are in no stack, which would give it a revision for each,
/// so labels tell their project.
public final class OneOffs {
  public static final String STACK = ContainerLabels.RUN_STACK;

  /// The name in the swarm of the service that the job is like.
  public static final String SERVICE = ContainerLabels.RUN_SERVICE;

  private OneOffs() {}

  public static List<Service> of(CommandContext context, String stack) {
    return context.get(ServicesApi.labeled(STACK + "=" + stack));
  }

  /// These and the jobs of `skep run`, which all keep the stack's networks and volumes in use.
  public static List<Service> withOthers(CommandContext context, String stack) {
    var jobs = new TreeMap<String, Service>();
    of(context, stack).forEach(job -> jobs.put(job.name(), job));
    LeftJobs.ofStack(context, stack).forEach(job -> jobs.put(job.name(), job));
    return List.copyOf(jobs.values());
  }

  /// @return whether there was one
  static boolean remove(CommandContext context, String stack) {
    var jobs = withOthers(context, stack);
    for (var job : jobs) {
      context.line("Removing service " + job.name());
      delete(context, job.id());
    }
    return !jobs.isEmpty();
  }

  /// A job that is gone is no error, because its own command or `--rm` removes it when it ends.
  public static void delete(CommandContext context, String jobId) {
    try {
      context.send(ServicesApi.remove(jobId));
    } catch (ApiException e) {
      if (e.status() != 404) {
        throw e;
      }
    }
  }
}
