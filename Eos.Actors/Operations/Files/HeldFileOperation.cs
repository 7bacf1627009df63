using System.Collections.Immutable;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Finds an open file by id, even after a rename. The path is resolved as root, because the holder's access was checked
/// at the open.
/// </summary>
/// <param name="opened">The capability with which the file was opened.</param>
internal abstract class HeldFileOperation(Head head, Capability opened, OperationFacts facts)
    : Operation(head, RootIdentity, facts)
{
    public static VirtualIdentity RootIdentity { get; } = new(Caller.Root, "root", "localhost", Proof.ClusterKey);

    protected Capability Opened => opened;

    protected EosPath OpenedPath => EosPath.ParseUnchecked(opened.Path);

    protected Refused GoneError =>
        Refuse(Errno.NoEntry, $"{OpenedPath}: the file was removed or replaced while it was open");

    /// <summary>Calls <paramref name="use"/> with the file and its real path; null if the file is gone.</summary>
    protected async Task<IFinal?> WithFileAsync(FileId file, Func<EosPath, DirectoryProtocol.Found, Task<IFinal>> use)
    {
        if (await TryAsync(OpenedPath) is { } answer)
            return answer;
        if (await FindPathAsync(file) is not { } moved || IsRemovedForHolders(moved))
            return null;
        return await TryAsync(moved) ?? new Unknown(Op, $"{OpenedPath}: the file is being renamed");

        async Task<IFinal?> TryAsync(EosPath path)
        {
            var ((real, found), end) = await LookUpInParentAsync(path, follow: true);
            if (end is not null)
                return end is Refused { Why: Errno.NoEntry or Errno.NotADirectory } ? null : end;
            return found.Entry is FileEntry there && there.File.Id == file ? await use(real, found) : null;
        }
    }

    /// <summary>Opens the latest generation of the file for updating or reading.</summary>
    protected Task<IFinal> UpdateAsync(HeldFile held, ulong firstOffset, ImmutableArray<FsId> avoided) =>
        new OpenUpdateOperation(
            new OpenUpdate(Head, held.Path.ToString()) { FirstOffset = firstOffset, Avoided = avoided },
            RootIdentity,
            Facts
        )
        {
            Held = held,
        }.RunAsync(Context);

    protected Head Head { get; } = head;

    private async Task<EosPath?> FindPathAsync(FileId file) =>
        await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(file)) is { Name.Length: > 0 } spot
            ? await AscendAsync(spot.Directory, new([spot.Name]))
            : null;
}

/// <summary>The current location and entry of an open file.</summary>
/// <param name="Head">The filesystem that should receive the data, or null for any.</param>
internal sealed record HeldFile(VirtualIdentity Holder, EosPath Path, DirectoryProtocol.Found Found, FsId? Head)
{
    /// <summary>The path for logs and errors.</summary>
    public EosPath DisplayPath { get; init; } = Path;

    /// <summary>Whether the file is opened only for reading.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The time of the changes in a draft, or null if the holder sends the changes directly.</summary>
    public Instant? Modified { get; init; }
}
