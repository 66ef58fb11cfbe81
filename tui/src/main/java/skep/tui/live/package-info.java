/// Runs the dashboard. One loop passes events to [skep.tui.model.DashUpdate], makes the calls that
/// result, and draws the screen that [skep.tui.screens.DashView] returns. Other threads produce the
/// events.
///
/// What belongs here: clocks, threads, the API client, files. What does not: decisions. The shell
/// opens a [skep.tui.live.Dashboard] and supplies its connections.
@NullMarked
package skep.tui.live;

import org.jspecify.annotations.NullMarked;
