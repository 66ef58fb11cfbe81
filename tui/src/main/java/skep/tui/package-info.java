/// The module `tui`: the full-screen dashboard of `skep dash`.
///
/// One loop (`live`) takes an event, has `model` compute the next state and the calls to make, has
/// `screens` draw that state into cells, and writes the cells to the terminal (`terminal`).
///
/// Rules:
///
/// - Only `live` and `terminal` have threads, clocks or I/O. All other packages are pure, so that
///   tests can compare whole screens as text.
/// - Only `terminal` uses the terminal library, Lanterna.
/// - The module sends the typed calls of `common`. It knows neither the daemon's code nor the
///   shell, which opens the dashboard.
///
/// Begin with `live.Dashboard`, then read `model.DashUpdate` and `screens.DashView`.
@NullMarked
package skep.tui;

import org.jspecify.annotations.NullMarked;
