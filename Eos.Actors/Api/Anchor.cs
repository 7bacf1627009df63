using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Pins a request path to one file or directory. The request fails with ESTALE if that entry is no longer at the path.
/// </summary>
/// <param name="Path">The normalized path at which the client last found the entry.</param>
/// <param name="Number">The id of a directory, or the <see cref="FileRecord.Inode"/> of a file.</param>
[Wire("anchor")]
internal sealed partial record Anchor([Field(1)] string Path, [Field(2)] ulong Number, [Field(3)] bool IsFile) { }
