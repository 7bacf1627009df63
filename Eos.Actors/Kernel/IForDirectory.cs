using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>Represents a message that sharding routes by directory id to that directory's actor, on any node.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IForDirectory
{
    [Field(1)]
    DirectoryId Directory { get; }
}
