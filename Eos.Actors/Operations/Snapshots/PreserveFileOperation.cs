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
        var space = Facts.CandidatesAmong(content.Locations).Select(candidate => candidate.Space).FirstOrDefault();
        var request = PlacementRequest.For(
            space ?? Facts.Settings.Usual.Space,
            content.Layout,
            content.Size,
            Facts.Turn
        );
        var (chosen, full) = Facts.PlaceUpload(request, []);
        var id = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var plan = new DirectoryProtocol.OpenPlan(id, content.Layout, chosen, content.Size) { Booking = content.Size };
        var reply = await ChangeWithOwnIdAsync(call => new TreeSnapshotProtocol.OpenCopy(
            store,
            call,
            $"{_name}",
            plan
        ));
        if (reply is DirectoryProtocol.FileOpened { Open: var open })
            return await AwaitCopyAsync(store, open);

        IsPreserved = reply is DirectoryProtocol.Done;
        return IsPreserved ? new Done(Op) : Failed(full ?? RefusalOf(reply, $"{_name}"));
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
            IsSmall = content.Size <= Fst.Capability.SmallBytes,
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

        IsPreserved = await AskAsync(Lookup(store, $"{_name}")) is DirectoryProtocol.Found { Entry: not null };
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
