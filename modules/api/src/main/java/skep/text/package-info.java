/// Reads and writes the texts that the model and the client need: JSON documents, hashes, the
/// messages of exceptions, and Docker's notation for sizes, durations and image names.
///
/// What belongs here: pure conversions between text and values. What does not: what a document
/// means. The package imports no other part of skep.
@NullMarked
package skep.text;

import org.jspecify.annotations.NullMarked;
