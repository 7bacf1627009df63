using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Gives a file with one replica the number that a new file in its directory would get. The repair then creates the
/// replicas. <see cref="JobResult.WasDegraded"/> tells whether the layout has changed.
/// </summary>
internal sealed class RaiseReplicasJob(SourceItem item, JobStart start) : JobOperation(item, start)
{
    private static readonly Refusal NoResponse = new(Errno.TryAgain, "the file's directory does not respond");

    protected override async Task<IFinal> RunAsync()
    {
        if (await FindAsync() is not { Record.Content.Layout: { Stripes: 1 } layout } found)
            return Ended();
        if (
            await AskAsync(new DirectoryProtocol.Peek(found.Parent, Facts.NewOp(), "", 1))
            is not DirectoryProtocol.Page page
        )
            return Ended(NoResponse);

        var (choice, _) = LayoutPolicy.FindSpace(Facts.QuestionOf(await EffectiveAsync(page.Self)));
        if (choice is not { Type: LayoutType.Replica, Stripes: > 1 } || await IsPreservedAsync(found.Parent))
            return Ended();

        var raised = LayoutId.Create(
            LayoutType.Replica,
            choice.Stripes,
            layout.Checksum,
            (int)(layout.Value >> 16 & 0xf)
        );
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.SetLayout(
            found.Parent,
            call,
            found.Entry.Name,
            found.Record.Id,
            raised
        ));
        WasDegraded = reply is DirectoryProtocol.Done;
        return reply switch
        {
            DirectoryProtocol.Done => Ended(),
            DirectoryProtocol.Refused { Why: not Errno.NoEntry } refused => Ended(new(refused.Why, refused.Text)),
            _ => Ended(NoResponse),
        };
    }

    /// <summary>The ledger of the snapshots has charged a preserved file with the layout that it has.</summary>
    private async Task<bool> IsPreservedAsync(DirectoryId directory) =>
        await AscendAsync(directory, []) is { } path
        && RecycleBin.IsInside(path, TreeSnapshotStore.RootOf(Facts.Settings.Instance));
}
