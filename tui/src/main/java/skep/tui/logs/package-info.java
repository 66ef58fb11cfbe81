/// The dashboard's logs: which lines are in memory, where the user is in them, what has to be read
/// next, and how a line becomes text. Pure: no clock, no thread, no terminal, no daemon.
///
/// What does not belong here: keys ([skep.tui.model]), drawing ([skep.tui.screens]), and the
/// connection ([skep.tui.live]).
@NullMarked
package skep.tui.logs;

import org.jspecify.annotations.NullMarked;
