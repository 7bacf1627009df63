using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Finds an open file by its number, wherever it was renamed to, and opens its newest generation. The way there is
/// gone as root: the holder went it when he opened the file.
/// </summary>
internal sealed class ReopenOperation(Reopen request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, Finder, facts)
{
    private readonly Capability _opened = SignedCapability.Peek(request.Capability)!;

    public static VirtualIdentity Finder { get; } = new(Caller.Root, "root", "localhost", Proof.ClusterKey);

    protected override async Task<IFinal> RunAsync()
    {
        var named = EosPath.Parse(_opened.Path).Path!;
        if (await UpdateAsync(named) is { } answer)
            return answer;
        if (await FindPathAsync() is { } moved && !IsRemoved(moved))
            return await UpdateAsync(moved) ?? new Unknown(Op, $"{named}: it is being renamed");
        if (request.NewSize is not { } size)
            return Refuse(Errno.NoEntry, $"{named}: the file was removed or replaced while it was open");
        return await UploadAsync(await AscendAsync(_opened.Directory, new([named.Name])) ?? named, size);
    }

    /// <summary>A version, or in a recycle bin: those keep the bytes that they had.</summary>
    private bool IsRemoved(EosPath path) =>
        path.Names.Any(HiddenNames.IsVersions) || RecycleBin.IsInside(path, RecycleBin.Root(Facts.Settings.Instance));

    private async Task<EosPath?> FindPathAsync() =>
        await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(request.File)) is { Name.Length: > 0 } spot
            ? await AscendAsync(spot.Directory, new([spot.Name]))
            : null;

    /// <summary>Null: the file is not there.</summary>
    private async Task<IFinal?> UpdateAsync(EosPath path)
    {
        var ((real, found), end) = await LookAtAsync(path, follow: true);
        if (end is not null)
            return end is Refused { Why: Errno.NoEntry or Errno.NotADirectory } ? null : end;
        if (found.Entry is not FileEntry { File: var file } || file.Id != request.File)
            return null;
        if (file.Times.Modified > request.GoneSince && file.Times.Changed > request.GoneSince)
            return Refuse(Errno.Exists, $"{real}: others have written it since its client is gone");
        var update = new OpenUpdateOperation(new OpenUpdate(request.Head, real.ToString()), Finder, Facts)
        {
            Held = new HeldFile(who, real, found, request.Modified, _opened.Locations[0]),
        };
        return await update.RunAsync(Context);
    }

    private async Task<IFinal> UploadAsync(EosPath path, ulong size)
    {
        var holder = HandleHolder.Read(_opened.Handle!);
        var replaces = default(FileId?);
        if (request.GoneSince is not null)
        {
            var (there, end) = await LookAtAsync(path);
            if (end is not null)
                return end;
            replaces = (there.Found.Entry as FileEntry)?.File.Id;
            if (replaces is not null && replaces != holder.Replaces)
                return Refuse(Errno.Exists, $"{path}: another file has taken the name since it was opened");
        }
        var overwrites = request.GoneSince is null ? holder.Overwrites : replaces is not null;
        var upload = new OpenWrite(request.Head, path.ToString(), size, overwrites, null)
        {
            Options = holder.Options,
            Mode = holder.Mode,
            Replaces = replaces,
        };
        var operation = new OpenWriteOperation(upload, who, Facts) { Modified = request.Modified };
        return await operation.RunAsync(Context);
    }
}

/// <summary>An open file as it was found again.</summary>
/// <param name="Modified">Of the changes that are to be committed; null: it is only to be read.</param>
/// <param name="Head">Where those changes lie.</param>
internal sealed record HeldFile(
    VirtualIdentity Holder,
    EosPath Path,
    DirectoryProtocol.Found Found,
    Instant? Modified,
    FsId Head
);
