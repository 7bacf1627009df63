using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Specifies how to store a file.</summary>
/// <param name="Size">The size in bytes, if known.</param>
/// <param name="Checksum">The checksum type, or null for the directory's default.</param>
public sealed record PutOptions(ulong? Size = null, bool Overwrite = true, ChecksumType? Checksum = null)
{
    /// <summary>EOS query parameters, such as <c>eos.space</c> and <c>eos.layout.nstripes</c>.</summary>
    public ImmutableSortedDictionary<string, string> Query { get; init; } = NoOptions;

    /// <summary>The permission bits of the file, or null for the default.</summary>
    internal uint? Mode { get; init; }

    internal Opening Opening { get; init; }

    /// <inheritdoc cref="UploadIntent.Beside"/>
    internal ImmutableArray<FsId> Beside { get; init; } = [];

    /// <inheritdoc cref="Publication.Supersedes"/>
    internal string Supersedes { get; init; } = "";

    /// <inheritdoc cref="Publication.Parts"/>
    internal string Parts { get; init; } = "";

    /// <summary>The max number of bytes to buffer for a retry, or null for the configured value.</summary>
    internal long? Replay { get; init; }

    /// <inheritdoc cref="UploadMetadata.OfNewKey"/>
    internal ImmutableSortedDictionary<string, string> OfNewKey { get; init; } = NoOptions;

    /// <inheritdoc cref="Api.FileImport"/>
    internal Api.FileImport? Import { get; init; }

    /// <inheritdoc cref="UploadMetadata.Continues"/>
    internal bool Continues { get; init; }

    /// <summary>The data server of the caller's own process, or null if it has none.</summary>
    internal Transfers.ReplicaSender? Server { get; init; }

    internal UploadSender Sender =>
        this switch
        {
            { Server: null } => UploadSender.Client,
            { Publishes: true } => UploadSender.Publisher,
            _ => UploadSender.Server,
        };

    /// <inheritdoc cref="UploadSender.Publisher"/>
    internal bool Publishes { get; init; }

    /// <summary>Reserves the memory for a small source, which then goes with the open. False to stream it.</summary>
    internal Func<long, bool> MayBuffer { get; init; } = static _ => false;

    /// <summary>A copy of a small source to send with the first open, or empty.</summary>
    internal ReadOnlyMemory<byte> Bytes { get; init; }

    /// <inheritdoc cref="Api.CachedBucket"/>
    internal Api.CachedBucket? Bucket { get; init; }

    /// <inheritdoc cref="Publication.Key"/>
    internal string Key { get; init; } = "";

    /// <summary>A callback that runs after each successful open, before the data is sent.</summary>
    internal Action? OnOpened { get; init; }

    /// <summary>The id of the file to replace, or null for no check. A mismatch causes ESTALE.</summary>
    public FileId? Replaces { get; init; }

    /// <inheritdoc cref="Publication.ReplacedTag"/>
    internal string ReplacedTag { get; init; } = "";

    /// <summary>Returns options that replace only the given file, and only while its contents are unchanged.</summary>
    /// <param name="file">Null for no check.</param>
    internal PutOptions Replacing(Entry? file) =>
        file is null ? this : this with { Replaces = new FileId(file.Id), ReplacedTag = Api.ContentTags.Of(file) };

    /// <summary>Returns a request that leaves the running uploads of the path open.</summary>
    internal OpenWrite ToConcurrentRequest(
        Head head,
        string path,
        ImmutableArray<FsId> excluded,
        FileId resends = default
    ) =>
        ToRequest(head, path) with
        {
            Excluded = excluded,
            Earlier = new() { IsConcurrent = true, Resends = resends },
        };

    internal OpenWrite ToRequest(Head head, string path) =>
        new(head, path, Size, Overwrite, Checksum)
        {
            Options = Query,
            Replaces = Replaces,
            Intent = new()
            {
                Mode = Mode,
                Opening = Opening,
                Beside = Beside,
            },
            Metadata = new()
            {
                Continues = Continues,
                OfNewKey = OfNewKey,
                Import = Import,
            },
            Source = new() { Bytes = Bytes, Sender = Sender },
            Publication = new()
            {
                Supersedes = Supersedes,
                Parts = Parts,
                Bucket = Bucket,
                Key = Key,
                ReplacedTag = ReplacedTag,
            },
        };
}
