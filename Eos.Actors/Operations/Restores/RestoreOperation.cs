using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// The base of the steps of a restore. Users may change the tree meanwhile, so no step follows a symbolic link, and the
/// client anchors the directories at both ends. The helpers throw <see cref="EosException"/>.
/// </summary>
internal abstract class RestoreOperation(Head head, VirtualIdentity who, OperationFacts facts)
    : RecycleOperation(head, who, facts)
{
    /// <summary>Whether root has waived keeping what the restore replaces or removes.</summary>
    private bool _discardsNewer;

    protected ExactProperties Properties => new(Caller, Facts);

    protected RestorePlanner Planner => new(HeadOf(Call), Who, Facts, Context);

    protected static T Require<T>(Result<T> result) => result.End is { } end ? throw ErrorOf(end) : result.Value;

    protected static EosException ErrorOf(IFinal end) =>
        (end as Refused)?.Refusal.ToException() ?? new(Errno.Stale, "is in use, or its directory does not respond");

    protected static EosException StaleError(EosPath path) =>
        new(Errno.Stale, $"{path}: was changed during the restore");

    protected sealed override async Task<IFinal> RunAsync()
    {
        try
        {
            return await RunStepAsync();
        }
        catch (EosException error)
        {
            return Refuse(new Refusal(error.Why, error.Message) { Reason = error.Reason });
        }
    }

    protected abstract Task<IFinal> RunStepAsync();

    /// <exception cref="EosException">EPERM: the request asks for the waiver, but the caller is not root.</exception>
    protected void ReadWaiver(Administer command)
    {
        _discardsNewer = command.Options.ContainsKey(RestoreItem.DiscardOption);
        if (_discardsNewer && !Caller.IsRoot)
            throw new EosException(Errno.NotPermitted, "only root can use --discard-newer");
    }

    protected void RequireLogin()
    {
        if (Caller is not { Token: null, Grant: null, IsLent: false } || Who.Link is not null)
            throw new EosException(Errno.NotPermitted, "this restore needs a login; a token or link does not allow it");
    }

    protected void Demand(EntryAction action, EosPath path, DirectoryRecord? directory, DirectoryEntry? entry = null)
    {
        if (Authorize(action, path, directory, entry) is { } denied)
            throw denied.At(path).ToException();
    }

    protected bool MayRead(EosPath path, EntryState state) =>
        Authorize(EntryAction.Enter, path, state.Directory, state.Entry) is null
        && Authorize(
            state.IsDirectory ? EntryAction.List : EntryAction.Read.WithoutLocks,
            path,
            state.Directory,
            state.Entry
        )
            is null;

    /// <inheritdoc cref="RestoreAction.Unlock"/>
    protected static EntryState Unlock(EntryState live) =>
        live.WithMode(live.Mode | (live.IsDirectory ? Modes.OwnerBits : Modes.OwnerRead));

    /// <summary>Checks whether newer entries go to the bin. Only root may use it where it is not turned on.</summary>
    protected bool UsesBin(EosPath path, DirectoryRecord directory) =>
        Caller.IsRoot || PlanRemoval(new Removal.OfFile(path, directory)) is EntryFate.Recycle;

    /// <summary>Chooses where an entry stays when a restore takes its name.</summary>
    /// <param name="isReplaced">Whether a file takes the name in the same commit.</param>
    protected KeptIn ChooseKeeping(EosPath path, KnownPlace parent, DirectoryEntry entry, bool isReplaced)
    {
        var file = (entry as FileEntry)?.File;
        if (entry is FileEntry key && BucketRulesOf(parent) is { } bucket && KeyHistory.IsKept(key, bucket))
            return KeptIn.Version;
        if (_discardsNewer)
            return KeptIn.None;
        if (UsesBin(path, parent.Record))
            return file is { IsHardLink: true } ? KeptIn.OtherNames : KeptIn.Bin;

        // Later saves can displace a version, so the bin comes first.
        var hasVersions =
            isReplaced
            && file is { IsLink: false, IsHardLink: false }
            && EosPath.CheckName(HiddenNames.VersionsOf(path.Name)) is null
            && PlanRemoval(new Removal.ByUpload(parent.Record)) is EntryFate.Version;
        return hasVersions ? KeptIn.Version : KeptIn.Directory;
    }

    /// <summary>Looks up a name in a directory that the caller may enter.</summary>
    protected async Task<(KnownPlace Parent, DirectoryProtocol.Found Found)> LookUpAsync(EosPath path)
    {
        if (path.IsRoot)
            throw new EosException(Errno.Invalid, "/: cannot be restored");
        var (place, reply) = Require(await AskAtAsync(path.Parent, directory => Lookup(directory, path.Name)));
        RequireNoLinks(path.Parent, place.Path);
        var found = reply as DirectoryProtocol.Found ?? throw StaleError(path);
        Demand(EntryAction.Enter, path, found.Self, found.Entry);
        return (new(place, found.Self), found);
    }

    /// <summary>Returns today's state of the entry that a lookup has found, or null if there is none.</summary>
    protected async Task<EntryState?> ReadLiveAsync(EosPath path, DirectoryProtocol.Found found)
    {
        switch (found.Entry)
        {
            case ChildEntry child:
                Learn(found.Directory, child);
                var record = await ReadRecordAsync(child.Id);
                return new(record, null) { Quota = record.IsQuotaNode ? await ReadQuotaAsync(child.Id) : "" };
            case FileEntry { File: { IsHardLink: true } link }:
                var home = await Shared.FindAsync(found.Directory, link.Link) ?? throw StaleError(path);
                return new(await ReadRecordAsync(home.Directory), home.File.File) { StoredName = home.File.Name };
            case FileEntry file:
                return new(found.Self, file.File) { StoredName = file.Name };
            default:
                return null;
        }

        async Task<DirectoryRecord> ReadRecordAsync(DirectoryId id) =>
            (await AskAsync(Lookup(id, "")) as DirectoryProtocol.Found)?.Self ?? throw StaleError(path);
    }

    /// <summary>Returns the state of an entry in a snapshot, which the caller may be unable to read.</summary>
    protected async Task<EntryState> ReadPastAsync(EosPath source)
    {
        var found = Require(await StatEntryAsync(source));
        RequireNoLinks(source, found.Path);
        var shown = (found as FoundFile)?.Above ?? ((FoundDirectory)found).Record;
        var reader = Planner.OpenSnapshot(source, shown).Reader;
        if (found is FoundFile file)
            return new(shown, file.Record);

        // Readers are shown today's bucket policy, and no quota.
        var id = TreeSnapshotIds.Real(shown.Id);
        var past = await reader.ReadDirectoryAsync(await reader.LookupLiveAsync(id, "")) ?? throw StaleError(source);
        var attributes = past.Record.Attributes;
        return new(shown with { Attributes = attributes }, null)
        {
            Quota = past.Record.IsQuotaNode
                ? attributes.GetValueOrDefault(PastQuota.Key) ?? await ReadQuotaAsync(id)
                : "",
        };
    }

    /// <summary>Creates a directory that its owner can fill, whatever its mode will be.</summary>
    protected async Task<DirectoryId> MakeDirectoryAsync(EosPath path, DirectoryRecord parent, EntryState wanted)
    {
        Demand(EntryAction.CreateDirectory, path, parent);
        var id = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
        var template = wanted.WithMode(wanted.Mode | Modes.OwnerBits).Directory;
        var reply = await Facts.OwnIds.UseAsync(Caller.Root with { Links = Caller.Links }, call =>
            AskAsync(new DirectoryProtocol.MakeChild(parent.Id, call, path.Name, id, null) { Template = template })
        );
        if (reply is not DirectoryProtocol.ChildMade { Seed: var seed })
            throw RefusalOf(reply, $"{path}").ToException();

        await ChangeWithOwnIdAsync(call => new DirectoryProtocol.Begin(id, call, seed));
        Learn(parent.Id, new(path.Name, seed));
        if (wanted.Quota is { Length: > 0 } quota)
            await SetQuotaAsync(id, quota);
        return id;
    }

    protected Task SetQuotaAsync(DirectoryId directory, string quota) =>
        new QuotaAndBinWriter(Facts, Context).ApplyLimitsAsync(
            directory,
            quota.Length > 0 ? PastQuota.Parse(quota) : null
        );

    protected static void RequireNoLinks(EosPath path, EosPath real)
    {
        if ($"{real}" != $"{path}")
            throw new EosException(Errno.Loop, $"{path}: a restore does not follow symbolic links");
    }

    private async Task<string?> ReadQuotaAsync(DirectoryId directory) =>
        await AskAsync(new QuotaProtocol.ReadQuota(directory, Facts.NewOp()))
            is QuotaProtocol.QuotaRead { Self.IsQuotaNode: true } read
            ? PastQuota.Format(read.Book)
            : null;
}
