using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// How to store a file. <paramref name="Size"/>: bytes to come, if known. <paramref name="Checksum"/> null: the
/// directory's default.
/// </summary>
public sealed record PutOptions(ulong? Size = null, bool Overwrite = true, ChecksumType? Checksum = null)
{
    /// <summary>EOS's query keys, as `eos.space` and `eos.layout.nstripes`.</summary>
    public ImmutableSortedDictionary<string, string> Query { get; init; } = NoOptions;

    /// <summary>Permission bits of the file; null: the default ones.</summary>
    internal uint? Mode { get; init; }

    internal Opening Opening { get; init; }

    /// <inheritdoc cref="OpenWrite.Beside"/>
    internal ImmutableArray<FsId> Beside { get; init; } = [];

    /// <inheritdoc cref="OpenWrite.Supersedes"/>
    internal string Supersedes { get; init; } = "";

    /// <inheritdoc cref="OpenWrite.Parts"/>
    internal string Parts { get; init; } = "";

    /// <summary>Bytes that are kept to be sent again; null: as the settings say.</summary>
    internal long? Replay { get; init; }

    /// <inheritdoc cref="OpenWrite.OfNewKey"/>
    internal ImmutableSortedDictionary<string, string> OfNewKey { get; init; } = NoOptions;

    /// <inheritdoc cref="Api.FileImport"/>
    internal Api.FileImport? Import { get; init; }

    /// <inheritdoc cref="OpenWrite.Continues"/>
    internal bool Continues { get; init; }

    /// <summary>
    /// Stores the bytes without a connection if their first place is on this node, else gives null. A place that fails
    /// is a <see cref="TransferFault"/>.
    /// </summary>
    internal Func<Redirect, Stream, Task<Stored>?>? StoreHere { get; init; }

    /// <summary>Is called after each successful open, before the bytes are sent.</summary>
    internal Action? OnOpened { get; init; }

    /// <summary>The file that is replaced; ESTALE if the name is another's by then. Null: any, or none.</summary>
    public FileId? Replaces { get; init; }

    internal OpenWrite ToRequest(Head head, string path) =>
        new(head, path, Size, Overwrite, Checksum)
        {
            Options = Query,
            Replaces = Replaces,
            Mode = Mode,
            Opening = Opening,
            Beside = Beside,
            OfNewKey = OfNewKey,
            Import = Import,
            Continues = Continues,
            Supersedes = Supersedes,
            Parts = Parts,
        };
}
