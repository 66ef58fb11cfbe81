/// The dashboard's state and its transitions: a function takes the state and an event, and returns
/// the next state and the calls to make. Pure: no clock, no thread, no terminal, no daemon.
///
/// What belongs here: what a key does, which changes need a confirmation, and what is remembered.
/// What does not: drawing ([skep.tui.screens]), and making the calls ([skep.tui.live]).
@NullMarked
package skep.tui.model;

import org.jspecify.annotations.NullMarked;
