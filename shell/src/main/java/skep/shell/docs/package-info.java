/// Generates the manual pages and completion scripts from the command table.
///
/// What belongs here: pure text generation, with one class for each format. What does not: the
/// definitions of commands, writing files, and completing the names of a live swarm's objects.
@NullMarked
package skep.shell.docs;

import org.jspecify.annotations.NullMarked;
