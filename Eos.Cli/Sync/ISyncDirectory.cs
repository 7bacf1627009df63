using System.Collections.Immutable;
using Eos.Api;

namespace Eos.Cli.Sync;

/// <summary>An open directory of a source. No call follows a symbolic link, and each fails with an errno.</summary>
internal interface ISyncSource : IDisposable
{
    string PathOf(string name);

    /// <summary>All entries, or a failure.</summary>
    Task<List<SyncEntry>> ListAsync(CancellationToken cancel);

    /// <returns>Null: the name does not exist.</returns>
    Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel);

    ISyncSource Open(SyncEntry directory);

    /// <summary>The stream fails before its end unless its bytes are those of that entry.</summary>
    Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel);
}

/// <summary>The bytes of an S3 object, and the attributes that its listing does not show.</summary>
internal interface IObjectStream
{
    ImmutableSortedDictionary<string, string> Attributes { get; }
}

/// <summary>An open directory that can also be a target.</summary>
internal interface ISyncDirectory : ISyncSource
{
    /// <summary>Who owns what is created; null: any owner can be set.</summary>
    Owner? Creator { get; }

    ISyncSource ISyncSource.Open(SyncEntry directory) => Open(directory);

    new ISyncDirectory Open(SyncEntry directory);

    /// <summary>What it keeps of an entry's properties.</summary>
    /// <param name="existing">Null: the entry is new.</param>
    SyncEntry Adapt(SyncEntry wanted, SyncEntry? existing);

    /// <summary>Why a file would be open to more users in it, or a directory's contents would be.</summary>
    /// <returns>Null: they would not.</returns>
    string? FindWidening(SyncEntry entry) => null;

    /// <summary>The file appears whole and with its properties, in place of any other.</summary>
    Task WriteAsync(SyncEntry file, Stream bytes, CancellationToken cancel);

    /// <summary>Creates what has no bytes, without its properties. Only its creator can enter a directory.</summary>
    Task CreateAsync(SyncEntry entry, CancellationToken cancel);

    /// <param name="first">From <see cref="PathOf"/>.</param>
    Task LinkAsync(string name, string first, CancellationToken cancel);

    /// <summary>Sets the properties that differ.</summary>
    Task SetAsync(SyncEntry wanted, SyncEntry existing, CancellationToken cancel);

    /// <summary>A directory must be empty.</summary>
    Task RemoveAsync(SyncEntry entry, CancellationToken cancel);

    /// <summary>Makes the changes of its names durable.</summary>
    void Flush();
}
