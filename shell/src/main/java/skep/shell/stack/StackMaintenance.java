package skep.shell.stack;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.function.Function;
import skep.common.IngressApi;
import skep.model.Maintenance.MaintenanceScope;
import skep.protocol.MaintenanceInfo;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;

/// The maintenance of stacks, for commands that are about something else.
public record StackMaintenance(List<MaintenanceInfo> all) {

  public static StackMaintenance read(CommandContext context) {
    return new StackMaintenance(context.get(IngressApi.maintenance()));
  }

  /// Whether the project as a whole is in maintenance.
  public boolean isOn(String stack) {
    return all.stream()
        .anyMatch(each -> each.scope() == MaintenanceScope.PROJECT && each.name().equals(stack));
  }

  /// Adds a column only while there is maintenance, so that tables are otherwise Docker's.
  public <T> Listing<T> shownIn(Listing<T> listing, Function<T, String> stackOf) {
    Function<T, String> text = stackOf.andThen(this::text);
    return all.isEmpty() ? listing.wide("Maintenance", text) : listing.column("Maintenance", text);
  }

  private String text(String stack) {
    return isOn(stack)
        ? "on"
        : all.stream()
            .filter(each -> each.stacks().contains(stack))
            .map(MaintenanceInfo::name)
            .collect(joining(","));
  }
}
