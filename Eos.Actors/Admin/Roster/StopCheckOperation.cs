using Eos.Kernel;
using Eos.Operations;
using Eos.Roster;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Fails with EBUSY if stopping a node would make a file with a redundant layout unreadable, or interrupt the fill that
/// is its only redundancy. Checks all files known to be unhealthy, then the node's other files until a time limit.
/// </summary>
internal sealed class StopCheckOperation(NodeInfo node, Head head, OperationFacts facts)
    : Operation(head, RecycleBin.Keeper, facts)
{
    private readonly Head _head = head;

    protected override async Task<IFinal> RunAsync()
    {
        var filesystems = Facts.View().Filesystems;
        var own = filesystems
            .Where(fs => fs.Value.Report.Identity.Node == node.DataAddress)
            .Select(fs => fs.Key)
            .ToList();

        // If only this node has disks, no layout can protect against stopping it.
        if (own.Count == 0 || own.Count == filesystems.Count)
            return new Done(Op);

        var absent = await HealthOperation.ReadAbsentAsync(Context, Facts.Places);
        var comparing = filesystems.Where(fs => fs.Value.Report.Health.IsComparing).Select(fs => fs.Key);
        if (comparing.Except(own).Except(absent).ToList() is { Count: > 0 } doubtful)
            return Busy($"{HealthRules.FormatSubject("filesystem", doubtful)} being checked for missing copies");

        var known = await CheckAsync(DegradedFiles.Sources(absent), Facts.Settings.RequestDeadline / 2);
        if (known is Unknown)
            return Busy($"cannot check whether {node.Name} may stop, because too many files lack copies");
        if (known is Refused)
            return known;

        var others = await CheckAsync(own.Select(FileSource.OnFilesystem), Facts.Settings.RequestDeadline / 10);
        return others is Refused ? others : new Done(Op);
    }

    /// <summary>Checks the files of the sources. Returns <see cref="Unknown"/> on timeout.</summary>
    private async Task<IFinal> CheckAsync(IEnumerable<FileSource> sources, TimeSpan timeout)
    {
        var deadline = Facts.Now + timeout;
        foreach (var source in sources)
        {
            for (byte[]? after = []; after is not null; )
            {
                if (
                    Facts.Now > deadline
                    || await new SourceReader(source, after, _head, Facts).RunAsync(Context) is not SourcePage page
                )
                    return new Unknown(Op, "not all files were checked");
                if (page.Items.FirstOrDefault(NeedsNode) is { } unreadable)
                    return Busy($"without {node.Name}, {await NameOfAsync(unreadable)} can't be read");
                if (page.Items.FirstOrDefault(IsFilledOnNode) is { } filled)
                    return Busy($"{node.Name} is making the only spare copy of {await NameOfAsync(filled)}");

                after = page.Next;
            }
        }

        return new Done(Op);
    }

    private bool NeedsNode(SourceItem item)
    {
        if (item.Entry is not { File.Content: { NeedsNoPlace: false, Layout: var layout } content })
            return false;
        if (Facts.Places.IsOnSingleServer(content))
            return false; // No wait would give the file a replica on another node.

        var health = Facts.Places.Evaluate(content, item.Findings);
        var left = health.Good.Concat(health.Surplus).Count(copy => copy.Node != node.DataAddress);
        return layout.Stripes > layout.Needed && health.Spare >= 0 && left < layout.Needed;
    }

    private bool IsFilledOnNode(SourceItem item) =>
        item.Entry is { File.Content: { ActiveFill: { } fill } content }
        && FillPolicy.NeedsFills(content)
        && Facts.Places.Of(fill.Target) is { Presence: Presence.Online } target
        && target.Node == node.DataAddress;

    private async Task<string> NameOfAsync(SourceItem item)
    {
        var name = item.Entry!.Name;
        var path = await AscendAsync(item.Directory, new([name]));
        return PlainText.Name(path?.ToString() ?? name);
    }

    private Refused Busy(string why) =>
        Refuse(Errno.Busy, $"{why}. Wait for the repair ('eos health'), or use --force");
}
