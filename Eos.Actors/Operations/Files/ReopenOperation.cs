using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Opens a file's latest generation to commit a draft, or its name to store the whole draft.</summary>
internal sealed class ReopenOperation(HandleProtocol.Reopen request, VirtualIdentity who, OperationFacts facts)
    : HeldFileOperation(request.Head, SignedCapability.Peek(request.Capability)!, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (Opened.Snapshot is not null)
            return await new FindSnapshotDataOperation(Head, Opened, Facts).RunAsync(Context);
        if (await WithFileAsync(request.File, ChangeAsync) is { } answer)
            return answer;
        if (request.NewSize is not { } size)
            return GoneError;
        return await UploadAsync(await AscendAsync(Opened.Directory, new([OpenedPath.Name])) ?? OpenedPath, size);
    }

    private static bool WasModified(FileRecord file, Instant? since) =>
        file.Times.Modified > since && file.Times.Changed > since;

    /// <summary>
    /// Checks whether the draft's filesystem has lost its replica since the open, where it came first. A repair may
    /// have created a new one there, but lists it last.
    /// </summary>
    private bool HasLostReplica(FileRecord file) =>
        file.Content.Locations.FirstOrDefault(Opened.Locations.Contains) != Opened.Locations[0];

    private async Task<IFinal> ChangeAsync(EosPath real, DirectoryProtocol.Found found)
    {
        var file = ((FileEntry)found.Entry!).File;
        if (WasModified(file, request.AbsentSince) && HasLostReplica(file))
            return Refuse(Errno.Exists, $"{real}: was modified by another writer while its data server was offline");
        if (WasModified(file, request.GoneSince))
            return Refuse(Errno.Exists, $"{real}: was modified by another writer after its client disconnected");
        return await UpdateAsync(
            new HeldFile(who, real, found, Opened.Locations[0])
            {
                IsReadOnly = request.Modified is null,
                Modified = request.Modified,
            },
            request.FirstOffset,
            request.Avoided
        );
    }

    private async Task<IFinal> UploadAsync(EosPath path, ulong size)
    {
        var holder = HandleHolder.Read(Opened.Handle!);
        var replaces = default(FileId?);
        var isLate = request.GoneSince is not null || request.AbsentSince is not null;
        if (isLate)
        {
            var (there, end) = await LookUpInParentAsync(path);
            if (end is not null)
                return end;
            replaces = (there.Found.Entry as FileEntry)?.File.Id;
            if (replaces is not null && replaces != holder.Replaces)
                return Refuse(Errno.Exists, $"{path}: another file has taken the name since it was opened");
        }
        var overwrites = isLate ? replaces is not null : holder.Overwrites;
        // On the first attempt, a replica on the disk of the draft can take over its data.
        var mayTakeDraft = request.File == Opened.File && size > DraftOffers.DefaultCopiedBytes;
        var upload = new OpenWrite(request.Head, path.ToString(), size, overwrites, null)
        {
            Options = holder.Options,
            Excluded = request.Avoided,
            Replaces = replaces,
            Earlier = new() { Resends = request.File == Opened.File ? default : request.File },
            Intent = new() { Mode = holder.Mode, Beside = mayTakeDraft ? Opened.Locations : [] },
        };
        var operation = new OpenWriteOperation(upload, who, Facts)
        {
            Modified = request.Modified,
            DraftOf = Opened.File,
            InPlace = request.IsInPlace ? Opened.Locations : [],
        };
        var answer = await operation.RunAsync(Context);
        // The next attempt finds the file if it was committed just now, and not removed.
        return answer is Refused { Refusal.Reason: ErrorReason.AlreadyStored } ? GoneError : answer;
    }
}
