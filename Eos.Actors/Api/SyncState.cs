using Eos.Kernel;

namespace Eos.Api;

/// <summary>What a sync client may do with an entry.</summary>
[Flags]
internal enum SyncRights
{
    None = 0,

    /// <summary>Download a file, or list a directory.</summary>
    Read = 1,

    /// <summary>Overwrite a file, or create entries in a directory.</summary>
    Write = 2,
    Delete = 4,
    Move = 8,
}

/// <summary>What a sync client needs to know about an entry besides its metadata.</summary>
/// <param name="Tag">A text that changes with the entry, the caller's rights in it, and anything below it.</param>
[Wire("sync-state")]
internal sealed partial record SyncState([Field(1)] string Tag, [Field(2)] SyncRights Rights)
{
    /// <summary>Whether the entry has fewer readers than a new one beside it would have, apart from shares.</summary>
    [Field(3)]
    public bool IsPrivate { get; init; }

    /// <inheritdoc cref="FileRecord.SyncId"/>
    [Field(410)]
    public FileId Id { get; init; }
}
