using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Operations;
using Eos.Views;

namespace Eos.Services;

/// <summary>Moves copies off <c>drain</c> and <c>draindead</c> filesystems, within their groups.</summary>
internal sealed class FilesystemDrain : DrainService
{
    public override string Name => "drain";

    public override bool IsOn(ServiceContext facts) => true;

    public override int MaxConcurrency(ServiceContext facts) =>
        facts.Limit("drain.max-thread-pool-size") ?? CopyLimits.Total(facts);

    /// <summary>Also starts draining each disk that has had an error for its whole <c>graceperiod</c>.</summary>
    public override Revision Revise(ServiceContext facts)
    {
        var broken =
            from away in facts.OfflineSince
            let fs = facts.View.Filesystems.GetValueOrDefault(away.Key)
            where
                fs
                    is {
                        IsOn: true,
                        Report.Status: > FstProtocol.ConfigStatus.Drain,
                        Report.Health.Boot: < FstProtocol.BootStatus.Down
                    }
            where facts.Now - away.Value >= DrainStatus.SecondsOf(fs.Configured, "graceperiod")
            select FsKeys.Set(fs, FsConfiguration.StatusKey, "drain");
        return broken.Aggregate(base.Revise(facts), (all, one) => all.Join(one));
    }

    protected override IEnumerable<ViewState.Heard> Members(ServiceContext facts) =>
        facts.View.NeedingAttention.Where(fs =>
            fs.Configured.Status is FstProtocol.ConfigStatus.Drain or FstProtocol.ConfigStatus.DrainDead
        );

    protected override Job Plan(SourceItem item, FstProtocol.FsIdentity from, ServiceContext facts) =>
        new($"move off filesystem {from.Id}", start => new RepairJob(item, start) { DrainedFilesystem = from.Id })
        {
            SharedLimits = CopyLimits.Of(item, facts, from.Id),
        };

    protected override (int Count, TimeSpan After) Retries(string space, ServiceContext facts) =>
        (1, facts.Settings.Interval);
}
