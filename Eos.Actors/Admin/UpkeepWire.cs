using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Admin.UpkeepProtocol;

namespace Eos.Admin;

/// <summary>The wire format of the compaction and cache messages.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UpkeepWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<Set>(
                "upkeep.set",
                (m, w) =>
                {
                    w.Flag(1, m.On);
                    w.Span(2, m.Delay);
                    w.Span(3, m.Interval);
                },
                r => new Set(r.Flag(1), r.Span(2), r.Span(3))
            ),
            Manifest.Create<Ask>("upkeep.ask", (_, _) => { }, _ => new Ask()),
            Manifest.Create<Status>(
                "upkeep.status",
                (m, w) =>
                {
                    w.Text(1, m.Node);
                    w.Flag(2, m.IsMaster);
                    w.Text(3, m.Text);
                },
                r => new Status(r.Text(1), r.Flag(2), r.Text(3))
            ),
            Manifest.Create<Compact>("upkeep.compact", (_, _) => { }, _ => new Compact()),
            Manifest.Create<Compacted>(
                "upkeep.compacted",
                (m, w) =>
                {
                    w.Text(1, m.Node);
                    w.UInt(2, m.Before);
                    w.UInt(3, m.After);
                    w.Text(4, m.Trouble);
                },
                r => new Compacted(r.Text(1), r.UInt(2), r.UInt(3), r.Text(4))
            ),
            Manifest.Create<Forget>(
                "upkeep.forget",
                (m, w) => w.UInt(1, m.Directory.Value),
                r => new Forget(new DirectoryId(r.UInt(1)))
            ),
            Manifest.Create<Remember>("upkeep.remember", (m, w) => w.UInt(1, m.Most), r => new Remember(r.UInt32(1))),
            Manifest.Create<ReadUsers>("upkeep.read-users", (_, _) => { }, _ => new ReadUsers()),
            Manifest.Create<Done>("upkeep.done", (m, w) => w.Text(1, m.Node), r => new Done(r.Text(1))),
        ];
}
