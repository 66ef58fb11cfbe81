/// Top-level commands that belong to no group, and the management of this host's daemon as a system
/// service.
@NullMarked
package skep.shell.system;

import org.jspecify.annotations.NullMarked;
