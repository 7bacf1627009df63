using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Views;

namespace Eos.Services;

/// <summary>Stores the damaged copies that jobs find and filesystems report.</summary>
/// <param name="changed">Called after rows were queued for writing.</param>
internal sealed class DamageFindings(IJobHost host, Action changed)
{
    /// <summary>The max number of damage reports remembered, so that repeated ones are stored only once.</summary>
    private const int MaxReported = 100_000;

    private HashSet<(FileId, FsId)> _reported = [];

    /// <inheritdoc cref="IJobHost.Record"/>
    public void Record(SourceItem item, ImmutableArray<Finding> findings)
    {
        var gone = item.Findings.ExceptBy(findings.Select(found => found.Fs), known => known.Fs).ToList();
        var fresh = findings.Except(item.Findings).ToList();
        gone.ForEach(known => host.Store(ServiceRows.Findings, ServiceRows.Key(item.File, known.Fs), null));
        fresh.ForEach(found =>
            host.Store(ServiceRows.Findings, ServiceRows.Key(item.File, found.Fs), [(byte)found.Fault])
        );
        if (gone.Count + fresh.Count > 0)
            changed();
    }

    /// <summary>Records the damage that filesystems could not repair themselves as findings.</summary>
    public void RecordReported(ViewState view)
    {
        var reported = new HashSet<(FileId, FsId)>();
        foreach (var heard in view.NeedingAttention)
        {
            var fs = heard.Report.Identity.Id;
            var damage = heard
                .Report.Missing.Select(file => (file, CopyFault.Missing))
                .Concat(heard.Report.Broken.Select(file => (file, CopyFault.DiskChecksum)));
            foreach (var (file, fault) in damage.TakeWhile(_ => reported.Count < MaxReported))
            {
                if (reported.Add((file, fs)) && !_reported.Contains((file, fs)))
                    Record(new SourceItem(file, default, null), [new Finding(fs, fault)]);
            }
        }

        _reported = reported;
    }
}
