using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Works in the recycle bin as its keeper: nobody else may do anything there.</summary>
internal class RecycleKeeper(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    private const uint ModeOfProc = 0x1ed;

    protected EosPath Bin => RecycleBin.Root(Facts.Settings.Instance);

    /// <summary>What a directory of the bin says of itself. Null: it is not there.</summary>
    public async Task<Result<DirectoryProtocol.Found?>> LookAsync(EosPath path)
    {
        var ((_, reply), end) = await AskAtAsync(path, directory => Lookup(directory, ""));
        if (end is null)
            return reply as DirectoryProtocol.Found;
        return end is Refused { Why: Errno.NoEntry } ? new(null, null) : new(end);
    }

    /// <summary>How much is in the bin; nothing if there is none yet.</summary>
    public async Task<TreeCounts> CountAsync() => (await LookAsync(Bin)).Value?.Tree ?? default;

    /// <summary>ENOSPC, if the bin's settings or the quota of its directory leave no room for so much more.</summary>
    public async Task<Refusal?> CheckRoomAsync(BinLoad load)
    {
        var (bin, _) = await LookAsync(Bin);
        var policy = RecycleBin.PolicyOf(Facts.Instance());
        if (RecycleBin.Full(policy, bin?.Tree ?? default, load.Bytes, load.Inodes) is { } full)
            return full;
        if (bin is not { Self.IsQuotaNode: true })
            return null;
        return await AskAsync(new QuotaProtocol.ReadQuota(bin.Directory, Facts.NewOp())) is QuotaProtocol.QuotaRead read
            ? RecycleBin.Exceeded(read.Book, read.Usage, load.Physical, load.Inodes)
            : null;
    }

    /// <summary>The folder of today that still has room; it is made if there is none.</summary>
    /// <param name="bin">Whose: a name in the bin.</param>
    public async Task<Result<DirectoryId>> FindFolderAsync(string bin)
    {
        var names = RecycleNames.DatedFolder(Facts.Now, 0);
        var day = names[..^1].Aggregate(Bin.Child(bin), (path, name) => path.Child(name));
        var (today, _) = await LookAsync(day);
        for (var index = Math.Max(1UL, today?.Counts.Directories ?? 0) - 1; ; index++)
        {
            var path = day.Child(index.ToString(CultureInfo.InvariantCulture));
            var (folder, end) = await LookAsync(path);
            if (folder is null)
            {
                if (await MakeAsync(path) is { } failed)
                    return new(failed);
                (folder, end) = await LookAsync(path);
            }
            if (folder is null)
                return new(end ?? new Unknown(Op, "the recycle bin does not answer"));
            if (folder.Counts.Files + folder.Counts.Directories < RecycleBin.FolderSize)
                return folder.Directory;
        }
    }

    /// <summary>
    /// Puts an empty copy of a directory that was removed into the bin, so that a restore knows its permissions.
    /// </summary>
    public async Task NoteDirectoryAsync(EosPath path, DirectoryRecord removed, VirtualIdentity who)
    {
        var (folder, end) = await FindFolderAsync(RecycleBin.BinOf(removed, removed.Owner));
        if (end is not null)
            return;

        var id = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
        var name = RecycleNames.Entry(path, new RecycleKey(id.Value, IsTree: true));
        var attributes = removed
            .Attributes.SetItems(RecycleBin.Marks(path, who, Facts.Now))
            .SetItem(RecycleNames.EmptiedKey, "1");
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.MakeChild(folder, call, name, id, null)
        {
            Template = removed with { Attributes = attributes },
        });
        if (reply is DirectoryProtocol.ChildMade made)
            await ChangeWithOwnIdAsync(call => new DirectoryProtocol.Begin(id, call, made.Seed));
    }

    /// <summary>
    /// Makes a directory of the bin, and what is missing above it. `proc` is everybody's to enter, the bin and all
    /// below it nobody's.
    /// </summary>
    /// <returns>Null: it is there.</returns>
    public async Task<IFinal?> MakeAsync(EosPath path) =>
        await MakeAsync(Bin.Parent, ModeOfProc)
        ?? await MakeAsync(Bin, RecycleBin.Mode)
        ?? await MakeAsync(path, RecycleBin.Mode);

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
