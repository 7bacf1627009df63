using Eos.Kernel;

namespace Eos.Operations;

/// <summary>Reports the old and the new name of a moved directory. The reply is <see cref="NameForgotten"/>.</summary>
[Message("gateway.name-moved")]
internal sealed partial record NameMoved(
    [Field(1)] DirectoryId Source,
    [Field(2)] string Name,
    [Field(3)] DirectoryId Target,
    [Field(4)] string NewName
);

[Message("gateway.name-forgotten")]
internal sealed partial record NameForgotten;
