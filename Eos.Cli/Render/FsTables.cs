using Eos.Api;
using Eos.Kernel;
using static Eos.Cli.Render.ViewFields;

namespace Eos.Cli.Render;

/// <summary>Formats <c>fs ls</c> with EOS's columns and keys. Metrics specific to XRootD servers are 0.</summary>
internal static class FsTables
{
    /// <summary>Selects the columns and the filesystems that a table shows.</summary>
    public enum Kind
    {
        Default = 1,
        Long = 2,
        Errors = 3,
        Drain = 4,
        Io = 5,
        Fsck = 6,
    }

    private static readonly Column[] Default =
    [
        new("host"),
        new("port", true),
        new("id", true),
        new("path"),
        new("schedgroup"),
        new("geotag"),
        new("boot"),
        new("configstatus"),
        new("drain"),
        new("usage", true),
        new("active"),
        new("health"),
    ];

    private static readonly Column[] Long =
    [
        .. Default,
        new("alias host"),
        new("alias port", true),
        new("uuid"),
        new("headroom", true),
        new("scaninterval", true),
        new("scan_rain_interval", true),
        new("statuscomment"),
    ];

    private static readonly Column[] Errors =
    [
        new("host"),
        new("id", true),
        new("path"),
        new("boot"),
        new("configstatus"),
        new("drain"),
        new("errc", true),
        new("errmsg"),
    ];

    private static readonly Column[] Drain =
    [
        new("host"),
        new("port", true),
        new("id", true),
        new("path"),
        new("drain"),
        new("progress", true),
        new("files", true),
        new("bytes-left", true),
        new("timeleft", true),
        new("failed", true),
    ];

    private static readonly Column[] Io =
    [
        new("hostport"),
        new("id", true),
        new("schedgroup"),
        new("geotag"),
        new("diskload", true),
        new("diskr-MB/s", true),
        new("diskw-MB/s", true),
        new("eth-MiB/s", true),
        new("ethi-MiB", true),
        new("etho-MiB", true),
        new("ropen", true),
        new("wopen", true),
        new("usage", true),
        new("used-bytes", true),
        new("max-bytes", true),
        new("used-files", true),
        new("max-files", true),
        new("bal-shd", true),
        new("iops", true),
        new("bw", true),
    ];

    private static readonly Column[] Fsck =
    [
        new("hostport"),
        new("id", true),
        new("n(mem)", true),
        new("n(disk)", true),
        new("n(mgm)", true),
        new("e(orph)", true),
        new("e(unreg)", true),
        new("e(layout)", true),
        new("e(miss)", true),
        new("e(disksize)", true),
        new("e(mgmsize)", true),
        new("e(disk-cx)", true),
        new("e(mgm-cx)", true),
    ];

    public static string Draw(Kind kind, IReadOnlyList<FsView> rows) =>
        kind switch
        {
            Kind.Long => Table.Draw(Long, [.. rows.Select(LongCells)]),
            Kind.Errors => Table.Draw(
                Errors,
                [.. rows.Where(f => f.Report.Health.Error != Errno.None).Select(ErrorCells)]
            ),
            Kind.Drain => Table.Draw(Drain, [.. rows.Where(fs => DrainOf(fs).State != "nodrain").Select(DrainCells)]),
            Kind.Io => Table.Draw(Io, [.. rows.Select(IoCells)]),
            Kind.Fsck => Table.Draw(Fsck, [.. rows.Select(FsckCells)]),
            _ => Table.Draw(Default, [.. rows.Select(Cells)]),
        };

    /// <summary>Returns the keys of EOS's <c>fs ls -m</c> in EOS's order, followed by those of Eos.</summary>
    public static Pairs Record(FsView fs)
    {
        var id = fs.Report.Identity;
        var report = fs.Report;
        var keys = fs.Configured;
        var drain = DrainOf(fs);
        var usage = report.Usage;
        var load = report.Load;
        return new Pairs { IsRow = true }
            .Add("host", id.Host)
            .Add("port", id.Port)
            .Add("id", id.Id.Value)
            .Add("uuid", id.Uuid)
            .Add("path", id.Path)
            .Add("schedgroup", id.Group)
            .Add("stat.alias.host", "")
            .Add("stat.alias.port", "")
            .Add("stat.boot", FsStatusNames.NameOf(report.Health.Boot))
            .Add("configstatus", FsStatusNames.NameOf(report.Status))
            .Add("headroom", usage.Headroom)
            .Add("stat.errc", (int)report.Health.Error)
            .Add("stat.errmsg", report.Health.Text)
            .Add("stat.disk.load", load.Disk)
            .Add("stat.disk.readratemb", (long)load.ReadRate)
            .Add("stat.disk.writeratemb", (long)load.WriteRate)
            .Add("stat.net.ethratemib", 0L)
            .Add("stat.net.inratemib", 0L)
            .Add("stat.net.outratemib", 0L)
            .Add("stat.ropen", load.OpenForRead)
            .Add("stat.wopen", load.OpenForWrite)
            .Add("stat.statfs.freebytes", usage.Free)
            .Add("stat.statfs.usedbytes", usage.Used)
            .Add("stat.statfs.capacity", usage.Capacity)
            .Add("stat.usedfiles", usage.Replicas)
            .Add("stat.statfs.ffree", usage.InodesFree)
            .Add("stat.statfs.fused", usage.Inodes - Math.Min(usage.InodesFree, usage.Inodes))
            .Add("stat.statfs.files", usage.Inodes)
            .Add("local.drain", drain.State)
            .Add("local.drain.progress", drain.Progress(usage))
            .Add("local.drain.files", drain.FilesLeft(usage))
            .Add("local.drain.bytesleft", BytesLeft(fs))
            .Add("local.drain.failed", drain.Failed)
            .Add("local.drain.timeleft", SecondsLeft(fs))
            .Add("graceperiod", ValueOrDefault(keys, "graceperiod"))
            .Add("drainperiod", ValueOrDefault(keys, "drainperiod"))
            .Add("stat.active", FsStatusNames.NameOf(fs.Active))
            .Add("scaninterval", ValueOrDefault(keys, "scaninterval"))
            .Add("scan_rain_interval", ValueOrDefault(keys, "scan_rain_interval"))
            .Add("scanreruninterval", keys["scanreruninterval"])
            .Add("local.balancer.running", 0L)
            .Add("stat.disk.iops", 0L)
            .Add("stat.disk.bw", 0.0)
            .Add("stat.geotag", id.Geotag)
            .Add("stat.health", FsStatusNames.Health(report))
            .Add("stat.health.redundancy_factor", 1L)
            .Add("stat.health.drives_failed", 0L)
            .Add("stat.health.drives_total", 1L)
            .Add("stat.health.indicator", report.Health.Error == Errno.None ? 1L : 0L)
            .Add("stat.fsck.rep_missing_n", usage.Faults.Missing)
            .Add("stat.fsck.d_cx_diff", usage.Faults.Broken)
            .Add("stat.fsck.restored", usage.Faults.Restored)
            .Add("stat.blockchecksum.missing", usage.Unsummed)
            .Add("stat.suspect", report.Health.Suspicion.Name())
            .Add("stat.disk.errors", load.Errors)
            .Add("stat.disk.latencyms", load.Latency.TotalMilliseconds)
            .Add("stat.disk.queued", load.Queued)
            .Add("stat.disk.oldestcallms", (long)load.OldestCall.TotalMilliseconds);
    }

    /// <summary>Returns the configured value of a key, or the default if the key is not set.</summary>
    private static string ValueOrDefault(FsConfiguration keys, string key) =>
        keys[key] is { Length: > 0 } set ? set : SpaceDefaults.All[key];

    internal static string[] Cells(FsView fs)
    {
        var report = fs.Report;
        var identity = fs.Report.Identity;
        return
        [
            identity.Host,
            Text(identity.Port),
            identity.Id.ToString(),
            identity.Path,
            identity.Group,
            identity.Geotag,
            FsStatusNames.NameOf(report.Health.Boot),
            FsStatusNames.NameOf(report.Status),
            DrainOf(fs).State,
            Text(FsStatusNames.Filled(report.Usage.Used, report.Usage.Capacity)),
            FsStatusNames.NameOf(fs.Active),
            FsStatusNames.Health(report),
        ];
    }

    private static DrainStatus DrainOf(FsView fs) => DrainStatus.Of(fs.Configured);

    private static ulong BytesLeft(FsView fs) => DrainOf(fs).FilesLeft(fs.Report.Usage) == 0 ? 0 : fs.Report.Usage.Used;

    private static long SecondsLeft(FsView fs) =>
        Math.Max(0, (long)(DrainOf(fs).TimeLeft(fs.Configured, SystemClock.Instance.Now)?.TotalSeconds ?? 0));

    private static string[] DrainCells(FsView fs)
    {
        var (id, usage, drain) = (fs.Report.Identity, fs.Report.Usage, DrainOf(fs));
        return
        [
            id.Host,
            Text(id.Port),
            id.Id.ToString(),
            id.Path,
            drain.State,
            Text(drain.Progress(usage)),
            Text(drain.FilesLeft(usage)),
            HumanSize.Format((long)BytesLeft(fs)),
            Text((ulong)SecondsLeft(fs)),
            Text(drain.Failed),
        ];
    }

    private static string[] LongCells(FsView fs) =>
        [
            .. Cells(fs),
            "",
            "",
            fs.Report.Identity.Uuid,
            HumanSize.Format((long)fs.Report.Usage.Headroom),
            ValueOrDefault(fs.Configured, "scaninterval"),
            ValueOrDefault(fs.Configured, "scan_rain_interval"),
            fs.Configured["statuscomment"],
        ];

    private static string[] ErrorCells(FsView fs) =>
        [
            fs.Report.Identity.Host,
            fs.Id.ToString(),
            fs.Report.Identity.Path,
            FsStatusNames.NameOf(fs.Report.Health.Boot),
            FsStatusNames.NameOf(fs.Report.Status),
            DrainOf(fs).State,
            Text((int)fs.Report.Health.Error),
            fs.Report.Health.Text,
        ];

    private static string[] IoCells(FsView fs)
    {
        var id = fs.Report.Identity;
        var usage = fs.Report.Usage;
        var load = fs.Report.Load;
        return
        [
            id.Node,
            id.Id.ToString(),
            id.Group,
            id.Geotag,
            Text(load.Disk),
            Text(load.ReadRate),
            Text(load.WriteRate),
            "0",
            "0",
            "0",
            Text((ulong)load.OpenForRead),
            Text((ulong)load.OpenForWrite),
            Text(FsStatusNames.Filled(usage.Used, usage.Capacity)),
            HumanSize.Format((long)usage.Used),
            HumanSize.Format((long)usage.Capacity),
            Text(usage.Replicas),
            Text(usage.Inodes),
            "0",
            "0",
            "0",
        ];
    }

    private static string[] FsckCells(FsView fs)
    {
        var usage = fs.Report.Usage;
        return
        [
            fs.Report.Identity.Node,
            fs.Id.ToString(),
            Text(usage.Replicas),
            Text(usage.Replicas),
            Text(usage.Replicas),
            "0",
            "0",
            "0",
            Text(usage.Faults.Missing),
            "0",
            "0",
            Text(usage.Faults.Broken),
            "0",
        ];
    }
}
