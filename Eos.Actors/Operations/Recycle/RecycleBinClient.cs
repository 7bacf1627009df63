using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Accesses the recycle bin as root, because no other user has permissions there.</summary>
internal class RecycleBinClient(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    private static readonly uint ModeOfProc = Modes.Parse("755");

    /// <summary>How long a folder that was read ahead is used. A purge may remove it, and with it a new file.</summary>
    private static readonly TimeSpan ReadAheadLifetime = TimeSpan.FromMilliseconds(20);

    private (string Path, DirectoryProtocol.Found? Folder, Instant Until) _readAhead;

    protected EosPath Bin => RecycleBin.Root(Facts.Settings.Instance);

    /// <summary>Reads the record of a directory in the bin. Returns null if it does not exist.</summary>
    public async Task<Result<DirectoryProtocol.Found?>> ReadDirectoryAsync(EosPath path)
    {
        var ((_, reply), end) = await AskAtAsync(path, directory => Lookup(directory, ""));
        if (end is null && reply is DirectoryProtocol.Refused)
            return Refuse(reply, path);
        if (end is null)
            return reply as DirectoryProtocol.Found;
        return end is Refused { Why: Errno.NoEntry } ? new(null, null) : new(end);
    }

    /// <summary>Returns the bin's totals, which are zero if it does not exist yet.</summary>
    public async Task<TreeCounts> CountAsync() => (await ReadDirectoryAsync(Bin)).Value?.Tree ?? default;

    /// <summary>Returns ENOSPC if the load would exceed the bin's limits or the quota of its directory.</summary>
    public async Task<Refusal?> CheckCapacityAsync(BinLoad load)
    {
        var policy = RecycleBin.PolicyOf(Facts.Instance());
        var (cached, _) = await GetCachedDirectoryAsync(Bin);
        if (policy is { Size: 0, Inodes: 0 } && cached is { Record.IsQuotaNode: false })
            return null;

        var (bin, _) = await ReadDirectoryAsync(Bin);
        if (RecycleBin.Full(policy, bin?.Tree ?? default, load.Bytes, load.Inodes) is { } full)
            return full;
        if (bin is not { Self.IsQuotaNode: true })
            return null;
        return await AskAsync(new QuotaProtocol.ReadQuota(bin.Directory, Facts.NewOp())) is QuotaProtocol.QuotaRead read
            ? RecycleBin.Exceeded(read.Book, read.Usage, load.Physical, load.Inodes)
            : null;
    }

    /// <summary>Does the first query of <see cref="FindFolderAsync"/> in advance.</summary>
    public async Task ReadAheadAsync(string bin)
    {
        var path = FirstFolderOf(bin);
        _readAhead = ($"{path}", (await ReadDirectoryAsync(path)).Value, Facts.Now + ReadAheadLifetime);
    }

    /// <summary>Returns a directory for today that is not full, creating one if needed.</summary>
    /// <param name="bin">The name of the bin of a user, team or project.</param>
    public async Task<Result<DirectoryId>> FindFolderAsync(string bin)
    {
        var firstPath = FirstFolderOf(bin);
        var day = firstPath.Parent;
        var isKnown = _readAhead.Path == $"{firstPath}" && Facts.Now < _readAhead.Until;
        var first = isKnown ? _readAhead.Folder : (await ReadDirectoryAsync(firstPath)).Value;
        _readAhead = default;
        if (first is not null && !IsFull(first))
            return first.Directory;

        var (today, _) = await ReadDirectoryAsync(day);
        for (var index = Math.Max(1UL, today?.Counts.Directories ?? 0) - 1; ; index++)
        {
            var path = day.Child(index.ToString(CultureInfo.InvariantCulture));
            var (folder, end) = await ReadDirectoryAsync(path);
            if (folder is null)
            {
                if (await MakeAsync(path) is { } failed)
                    return new(failed);
                (folder, end) = await ReadDirectoryAsync(path);
            }
            if (folder is null)
                return new(end ?? new Unknown(Op, "the recycle bin does not respond"));
            if (!IsFull(folder))
                return folder.Directory;
        }

        static bool IsFull(DirectoryProtocol.Found folder) =>
            folder.Counts.Files + folder.Counts.Directories >= RecycleBin.FolderSize;
    }

    /// <summary>
    /// Puts an empty copy of a removed directory into the bin, so that its permissions can be restored. The copy is
    /// only an entry: it gets an actor and a journal if it is ever restored or purged.
    /// </summary>
    public async Task RecordRemovedDirectoryAsync(EosPath path, DirectoryRecord removed, VirtualIdentity who)
    {
        var bin = await new BinLocator(Facts, Context).ChooseAsync(path, removed, removed.Owner);
        var (folder, end) = await FindFolderAsync(bin);
        if (end is not null)
            return;

        var id = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
        var name = RecycleNames.Entry(path, new RecycleKey(id.Value, IsTree: true));
        var attributes = removed
            .Attributes.SetItems(RecycleBin.AttributesForRecycledEntry(path, who, Facts.Now))
            .SetItem(RecycleNames.EmptiedKey, $"{removed.Id.Value}");
        attributes = await new OpenParents(Facts, Context).AddAsync(path, attributes);
        var copied = ChangeWithOwnIdAsync(call => new DirectoryProtocol.MakeChild(folder, call, name, id, null)
        {
            Template = removed with { Attributes = attributes },
        });
        await Context.FinishAfterResponseAsync(copied);
    }

    /// <summary>
    /// Creates a directory in the bin and any missing parents. Everyone may enter <c>proc</c>, but only root the bin.
    /// </summary>
    /// <returns>An error response, or null if the directory now exists.</returns>
    public async Task<IFinal?> MakeAsync(EosPath path) =>
        await MakeAsync(Bin.Parent, ModeOfProc)
        ?? await MakeAsync(Bin, RecycleBin.Mode)
        ?? await MakeAsync(path, RecycleBin.Mode);

    private EosPath FirstFolderOf(string bin) =>
        RecycleNames.DatedFolder(Facts.Now, 0).Aggregate(Bin.Child(bin), (path, name) => path.Child(name));

    private async Task<IFinal?> MakeAsync(EosPath path, uint mode)
    {
        var made = await WithOwnIdAsync(call =>
        {
            var request = new MakeDirectory(HeadOf(call), path.ToString(), Parents: true, mode);
            return new MakeDirectoryOperation(request, RecycleBin.Keeper, Facts) { WaitsForChild = true }.RunAsync(
                Context
            );
        });
        return made is Done ? null : made;
    }
}
