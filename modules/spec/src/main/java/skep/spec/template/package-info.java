/// Go templates, as used by `--format` and by the placeholders in a task's spec and files, such as
/// `{{.Task.Slot}}`. The package is pure, and knows neither commands nor the daemon.
@NullMarked
package skep.spec.template;

import org.jspecify.annotations.NullMarked;
