/// Reads and writes text formats: JSON and YAML documents, and Docker's notation for sizes,
/// durations, amounts of CPU and image names.
///
/// What belongs here: pure conversions between text and values. What does not: what a document
/// means. The package imports no other part of skep than `base`.
@NullMarked
package skep.text;

import org.jspecify.annotations.NullMarked;
