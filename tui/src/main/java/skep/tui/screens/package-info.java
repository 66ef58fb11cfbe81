/// Draws the dashboard's state as a grid of cells. Pure: the same state and size give the same
/// screen.
///
/// What belongs here: layout, the wording of hints, and styles. What does not: what a key does
/// ([skep.tui.model]), and escape sequences ([skep.tui.terminal]).
@NullMarked
package skep.tui.screens;

import org.jspecify.annotations.NullMarked;
