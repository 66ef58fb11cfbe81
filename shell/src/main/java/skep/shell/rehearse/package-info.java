/// `skep rehearse`, which shows what the failure or drain of nodes would do, without changing
/// anything.
@NullMarked
package skep.shell.rehearse;

import org.jspecify.annotations.NullMarked;
