using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>An open source directory of a sync. Methods never follow symbolic links, and fail with an errno.</summary>
internal interface ISyncSource : IDisposable
{
    string PathOf(string name);

    /// <summary>Returns all entries. Throws rather than returning a partial list.</summary>
    Task<List<SyncEntry>> ListAsync(CancellationToken cancel);

    /// <summary>Returns the entry with the given name, or null if it does not exist.</summary>
    Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel);

    /// <summary>Returns the directories above a subdirectory. A source without permissions has none.</summary>
    Task<List<DirectoryAccess>> ListAncestorsAsync(string name, CancellationToken cancel) =>
        Task.FromResult<List<DirectoryAccess>>([]);

    ISyncSource Open(SyncEntry directory);

    /// <summary>Opens a file. The stream fails before its end if the data does not match the given entry.</summary>
    Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel);
}

/// <summary>An open directory that can be the source or the target of a sync.</summary>
internal interface ISyncDirectory : ISyncSource
{
    /// <summary>The owner of all created entries, or null if any owner can be set.</summary>
    Owner? Creator { get; }

    /// <summary>Whether the directory is in a bucket, where files are stored as S3 objects.</summary>
    bool HoldsKeys => false;

    /// <summary>Whether the subdirectories are buckets or folders in one.</summary>
    bool HasKeysBelow => HoldsKeys;

    /// <summary>Whether Eos reserves some names for its own entries in this directory.</summary>
    bool HasReservedNames => false;

    /// <summary>The gid of the team whose directory this is, or null.</summary>
    uint? Team => null;

    ISyncSource ISyncSource.Open(SyncEntry directory) => Open(directory);

    new ISyncDirectory Open(SyncEntry directory);

    /// <summary>Returns the properties that this target would store for an entry.</summary>
    /// <param name="existing">The current entry in the target, or null if the entry is new.</param>
    SyncEntry Adapt(SyncEntry wanted, SyncEntry? existing);

    /// <summary>Returns why a copy of the entry in this directory would be open to more users, or null.</summary>
    string? FindWidening(SyncEntry entry) => null;

    /// <summary>Returns false if the contents of an entry are known to be lost or unavailable.</summary>
    Task<bool> IsReadableAsync(SyncEntry entry, CancellationToken cancel) => Task.FromResult(true);

    /// <summary>Writes a file atomically with its properties, replacing any existing file.</summary>
    Task WriteAsync(SyncEntry file, Stream bytes, CancellationToken cancel);

    /// <summary>Creates a non-regular file without its properties. A directory is marked as unfinished.</summary>
    Task CreateAsync(SyncEntry entry, CancellationToken cancel);

    /// <param name="first">The path of the existing file, as returned by <see cref="PathOf"/>.</param>
    Task LinkAsync(string name, string first, CancellationToken cancel);

    /// <summary>Updates the properties that differ between the wanted and the existing entry.</summary>
    Task SetAsync(SyncEntry wanted, SyncEntry existing, CancellationToken cancel);

    /// <summary>Gives the owner full access to a subdirectory, so that a non-root user can change it.</summary>
    Task UnlockAsync(SyncEntry directory, CancellationToken cancel) =>
        Creator?.Uid == directory.Owner.Uid
        && directory.WithMode(directory.Mode | Modes.OwnerBits) is var open
        && open.Mode != directory.Mode
            ? SetAsync(open, directory, cancel)
            : Task.CompletedTask;

    /// <summary>Renames an entry that is not a directory, replacing any entry of the new name.</summary>
    Task RenameAsync(string from, string to, CancellationToken cancel);

    /// <summary>Removes an entry. A directory must be empty.</summary>
    Task RemoveAsync(SyncEntry entry, CancellationToken cancel);

    /// <summary>Makes the changes to the directory's entries durable.</summary>
    void Flush();
}
