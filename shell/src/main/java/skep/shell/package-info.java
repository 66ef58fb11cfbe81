/// The module `shell`: skep's command line. It has the commands with their flags and output, the
/// interactive prompt, and the program's entry point, `skep.Main`.
///
/// Rules:
///
/// - The module may use all other modules, and no module uses it.
/// - Each group of commands has a package, such as `service` or `node`. The packages that all
///   commands share, such as `command`, `output` and `terminal`, must not import those groups.
/// - Commands call the daemon through the typed calls of `skep.common`, and build no API paths.
/// - This package starts the program and has the table of all commands. It imports its subpackages,
///   and none of them imports it.
///
/// Begin with [Commands] and `dispatch.Shell`, then read one command, such as `project.UpCommand`.
@NullMarked
package skep.shell;

import org.jspecify.annotations.NullMarked;
