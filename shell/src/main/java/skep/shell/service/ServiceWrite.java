package skep.shell.service;

import skep.client.ServiceCreated.ServiceUpdated;
import skep.common.ServicesApi;
import skep.common.SpecUpdate;
import skep.model.ModelJson;
import skep.model.Service;
import skep.project.rollout.AwaitedService;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.text.Value;

/// A service as it was read, and the writes that replace its spec.
///
/// @param service for decisions; edits start from [#spec], which keeps unknown fields
record ServiceWrite(CommandContext context, Service service, SpecUpdate stored) {
  static ServiceWrite read(CommandContext context, String name) {
    var stored = SpecUpdate.ofService(context.get(ServicesApi.get(name).json()));
    return new ServiceWrite(context, stored.before(Service.class), stored);
  }

  /// @return the new service's id
  static String create(CommandContext context, Value spec) {
    var created = context.send(ServicesApi.create(spec));
    created.warnings().forEach(context::warn);
    return created.id();
  }

  /// Gives the URLs of a release as much time as the command waits.
  ServiceWrite within(Arguments arguments) {
    return new ServiceWrite(context, service, stored.within(arguments.duration("--timeout")));
  }

  Value spec() {
    return stored.spec();
  }

  AwaitedService update(Value spec) {
    return awaited(stored.keepingLogin().send(context, spec));
  }

  AwaitedService rollBack() {
    return awaited(stored.rollingBack().send(context, spec()));
  }

  String dryRun(Value spec) {
    return stored.dryRun().send(context, spec);
  }

  private AwaitedService awaited(String response) {
    var updated = ModelJson.read(ServiceUpdated.class, response.isBlank() ? "{}" : response);
    updated.warnings().forEach(context::warn);
    var written = updated.specVersion().filter(version -> !version.equals(service.specVersion()));
    return new AwaitedService(
        service.id(), service.name(), written.isPresent(), written, updated.deployment());
  }
}
