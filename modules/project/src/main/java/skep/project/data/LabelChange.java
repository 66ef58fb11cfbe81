package skep.project.data;

import skep.protocol.VolumeChanges.VolumeUpdate;

/// A change of a volume's labels.
public record LabelChange(String volume, VolumeUpdate update) {}
