using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Copies a file to its tree's preserved files before an update, if a snapshot may show its data. The copy goes on when
/// the request ends, and the client's next request joins it, so a file of any size causes no timeout.
/// </summary>
internal sealed class PreserveFileOperation(
    Head head,
    EosPath path,
    DirectoryProtocol.Found found,
    FileRecord file,
    OperationFacts facts
) : ReplicaOperation(head, TreeSnapshotStore.Keeper, facts)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly DirectoryId _mark = PreservationRules.MarkOf(found.Self, file);
    private readonly PreservedName _name = PreservedName.Of(file);

    /// <summary>The filesystems whose replicas or stripes the update changes.</summary>
    public required ImmutableArray<FsId> Updated { get; init; }

    /// <inheritdoc cref="DirectoryProtocol.OpenPlan.SnapshotEpoch"/>
    public ulong Epoch { get; private set; }

    /// <inheritdoc cref="DirectoryProtocol.OpenPlan.IsPreserved"/>
    public bool IsPreserved { get; private set; }

    /// <summary>The writing user, and the path with links resolved, which selects the allowance of history.</summary>
    public required (uint Uid, EosPath Path) Writer { get; init; }

    /// <returns>Done if the update may proceed.</returns>
    protected override async Task<IFinal> RunAsync()
    {
        if (_mark == default || file.Content.Size == 0)
            return new Done(Op);
        (var mayBeShown, Epoch) = await new ShownFiles(Context).CheckAsync(found.Self, found.Entry!.Name, file);
        if (!mayBeShown)
            return new Done(Op);

        var quota = new HistoryQuota(_mark, Facts, Context);
        var (booking, exceeded) = await quota.BookCopyAsync(Writer.Path, file, Writer.Uid);
        if (exceeded is not null)
            return Failed(exceeded);

        var answer = await CopyAsync();
        if (booking is not null && IsPreserved)
            await quota.StoreAsync(booking);
        return answer;
    }

    private async Task<IFinal> CopyAsync()
    {
        var (store, content) = (_name.DirectoryIn(_mark), file.Content);
        var (chosen, full) = PlaceCopy();
        var id = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var plan = new DirectoryProtocol.OpenPlan(id, content.Layout, chosen, content.Size)
        {
            Booking = content.Size,
            Lineage = _name,
        };
        var reply = await ChangeWithOwnIdAsync(call => new TreeSnapshotProtocol.OpenCopy(
            store,
            call,
            $"{_name}",
            plan
        ));
        if (reply is DirectoryProtocol.FileOpened { Open: var open })
            return open.Plan.Size == content.Size
                ? await AwaitCopyAsync(store, open)
                : new Unknown(Op, $"{path}: the file changed while it was being opened");

        IsPreserved = reply is DirectoryProtocol.Done;
        return IsPreserved ? new Done(Op) : Failed(full ?? RefusalOf(reply, $"{_name}"));
    }

    /// <summary>
    /// Prefers the file's own disks, where the copy can share its blocks. They are also the last resort if they are
    /// few or short of space, since the update needs no others, and shared blocks and holes need no space.
    /// </summary>
    private (ImmutableArray<FsId> Chosen, Refusal? Refusal) PlaceCopy()
    {
        var (size, _, layout, locations) = file.Content;
        var own = Facts.CandidatesAmong(Updated).ToList();
        var usable = own.FindAll(fs => fs.Writable && fs.Usable > 0);
        // The order of the locations is that of the stripes, unless one has moved.
        ImmutableArray<FsId> beside = [.. locations.Intersect(usable.Select(fs => fs.Fs)).Take(layout.Stripes)];
        if (beside.Length == layout.Stripes && usable.TrueForAll(fs => fs.Usable > size / (ulong)layout.Needed))
            return (beside, null);

        var space = own.FirstOrDefault()?.Space ?? Facts.Settings.Usual.Space;
        var elsewhere = Facts.PlaceUpload(PlacementRequest.For(space, layout, size, Facts.Turn), []);
        var minCopies = FillPolicy.MinCopies(layout, places: 1);
        return elsewhere.Refusal is not null && beside.Length >= minCopies ? (beside, null) : elsewhere;
    }

    private async Task<IFinal> AwaitCopyAsync(DirectoryId store, DirectoryProtocol.OpenRecord open)
    {
        var (content, targets) = (file.Content, open.Plan.Locations);
        var target = new Capability(
            CapabilityOperation.Write,
            open.Id,
            open.File,
            store,
            $"/{_name}",
            ViewRules.Places(Facts.View(), targets),
            new CapabilityContent(open.Plan.Layout, content.Checksum, content.Size, 0, 0, content.Size),
            new CapabilityGrant(0, 0, Facts.Now + Facts.Settings.CapabilityLife)
        )
        {
            Modified = file.Times.Modified,
            Lineage = open.Plan.Lineage,
            IsSmall = content.Size <= Fst.Capability.SmallBytes,
            FansOut = true,
        };
        var source = Capability(path, found.Directory, file, Serving(file));
        // The order has the id of the open, so that the filesystem recognizes it when a later request repeats it.
        var order = new ReplicaOrder(targets[0], open.Id.Op, OrderKind.Convert, open.File, source)
        {
            Target = Facts.Sign(target),
        };
        var result = targets.All(fs => Facts.Places.PresenceOf(fs) == Presence.Online)
            ? (await Context.OrderAsync([order], MaxWait))[0]
            : OrderResult.Of(order, Errno.TryAgain, "a filesystem is offline");
        if (result.IsPending)
            return Refuse(
                new Refusal(Errno.Busy, "is being copied for a snapshot") { Reason = ErrorReason.CopyPending },
                path
            );

        IsPreserved =
            await AskAsync(Lookup(store, $"{_name}")) is DirectoryProtocol.Found { Entry: FileEntry copy }
            && PreservationRules.Covers(copy.File, content.Size);
        if (IsPreserved)
            return new Done(Op);

        Context.TellDirectory(new FstProtocol.AbandonOpen(store, Facts.NewOp(), open.Id, open.File));
        return result.Why == Errno.NoSpace
            ? Failed(new(result.Why, result.Text))
            : new Unknown(Op, $"{path}: could not be copied for a snapshot yet: {result.Text}");
    }

    private Refused Failed(Refusal cause) =>
        Refuse(cause with { Text = $"cannot keep a copy for its snapshot: {cause.Text}" }, path);
}
