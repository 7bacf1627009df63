using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Fst.FstProtocol;

namespace Eos.Api;

/// <summary>The codecs of filesystem reports.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ReportShapes
{
    private static readonly Shape<FsIdentity> IdentityCodec = new(
        "fs-identity",
        (v, w) =>
        {
            w.UInt(1, v.Id.Value);
            w.Text(2, v.Uuid);
            w.Text(3, v.Host);
            w.UInt(4, (ulong)v.Port);
            w.Text(5, v.Path);
            w.Text(6, v.Space);
            w.Text(7, v.Group);
            w.Text(8, v.Geotag);
            w.UInt(9, (ulong)v.RootPort);
            w.Flag(10, v.IsEncrypted);
        },
        r => new FsIdentity(
            new FsId(r.UInt32(1)),
            r.Text(2),
            r.Text(3),
            (int)r.UInt(4),
            r.Text(5),
            r.Text(6),
            r.Text(7),
            r.Text(8)
        )
        {
            RootPort = (int)r.UInt(9),
            IsEncrypted = r.Flag(10),
        }
    );

    private static readonly Shape<FsHealth> HealthCodec = new(
        "fs-health",
        (v, w) =>
        {
            w.Int(1, (long)v.Boot);
            w.UInt(2, (ulong)v.Error);
            w.Text(3, v.Text);
            w.Flag(4, v.Swept);
            w.Flag(5, v.IsComparing);
            w.Flag(6, v.IsSweeping);
            w.UInt(7, (ulong)v.Suspicion);
        },
        r => new FsHealth((BootStatus)r.Int(1), (Errno)r.UInt(2), r.Text(3))
        {
            Swept = r.Flag(4),
            IsComparing = r.Flag(5),
            IsSweeping = r.Flag(6),
            Suspicion = (Suspicion)r.UInt(7),
        }
    );

    private static readonly Shape<FsUsage> UsageCodec = new(
        "fs-usage",
        (v, w) =>
        {
            w.UInt(1, v.Capacity);
            w.UInt(2, v.Free);
            w.UInt(3, v.Headroom);
            w.UInt(4, v.Inodes);
            w.UInt(5, v.InodesFree);
            w.UInt(6, v.Replicas);
            w.UInt(7, v.Faults.Missing);
            w.UInt(8, v.Faults.Broken);
            w.UInt(9, v.Faults.Restored);
            w.UInt(10, v.Unsummed);
            w.UInt(11, v.Dead);
            w.Optional(12, v.Scanned);
            w.Optional(13, (ulong?)v.LastFullScan?.Nanoseconds);
        },
        r => new FsUsage(r.UInt(1), r.UInt(2), r.UInt(3), r.UInt(4), r.UInt(5), r.UInt(6))
        {
            Faults = new FsFaults(r.UInt(7), r.UInt(8), r.UInt(9)),
            Unsummed = r.UInt(10),
            Dead = r.UInt(11),
            Scanned = r.Optional(12),
            LastFullScan = r.Optional(13) is { } ended ? new Instant((long)ended) : null,
        }
    );

    private static readonly Shape<FsLoad> LoadCodec = new(
        "fs-load",
        (v, w) =>
        {
            w.Real(1, v.Disk);
            w.Real(2, v.ReadRate);
            w.Real(3, v.WriteRate);
            w.UInt(4, v.OpenForRead);
            w.UInt(5, v.OpenForWrite);
            w.Optional(6, (ulong?)v.OldestTransfer?.Nanoseconds);
            w.UInt(7, v.Errors);
            w.Span(8, v.Latency);
            w.UInt(9, v.Running);
            w.UInt(10, v.Queued);
            w.Span(11, v.OldestCall);
            w.Span(12, v.SlowProbe);
        },
        r => new FsLoad(r.Real(1), r.Real(2), r.Real(3), r.UInt32(4), r.UInt32(5))
        {
            OldestTransfer = r.Optional(6) is { } begun ? new Instant((long)begun) : null,
            Errors = r.UInt(7),
            Latency = r.Span(8),
            Running = r.UInt32(9),
            Queued = r.UInt32(10),
            OldestCall = r.Span(11),
            SlowProbe = r.Span(12),
        }
    );

    public static readonly Shape<FsSystem> System = new(
        "fs-system",
        (v, w) =>
        {
            w.UInt(1, v.Virtual);
            w.UInt(2, v.Resident);
            w.UInt(3, v.Threads);
            w.UInt(4, v.Sockets);
            w.Text(5, v.Version);
            w.Text(6, v.Engine);
            w.Text(7, v.Kernel);
            w.At(8, v.Started);
            w.Span(9, v.Uptime);
        },
        r => new FsSystem(
            r.UInt(1),
            r.UInt(2),
            r.UInt32(3),
            r.UInt32(4),
            r.Text(5),
            r.Text(6),
            r.Text(7),
            r.At(8),
            r.Span(9)
        )
    );

    public static readonly Shape<FsReport> Report = new(
        "fst.report",
        (v, w) =>
        {
            w.Part(1, IdentityCodec, v.Identity);
            w.Int(2, (long)v.Status);
            w.Part(3, HealthCodec, v.Health);
            w.Part(4, UsageCodec, v.Usage);
            w.Part(5, LoadCodec, v.Load);
            w.UInt(6, v.Incarnation);
            w.UInt(7, v.Sequence);
            w.At(8, v.At);
            w.Part(9, System, v.System);
            w.Files(10, v.Missing);
            w.Files(11, v.Broken);
        },
        r => new FsReport(
            r.Part(1, IdentityCodec),
            (ConfigStatus)r.Int(2),
            r.Part(3, HealthCodec),
            r.Part(4, UsageCodec),
            r.Part(5, LoadCodec),
            r.UInt(6),
            r.UInt(7),
            r.At(8)
        )
        {
            System = r.Part(9, System),
            Missing = r.Files(10),
            Broken = r.Files(11),
        }
    );
}
