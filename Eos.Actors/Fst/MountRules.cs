using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;
using static Eos.Fst.FstProtocol;

namespace Eos.Fst;

/// <summary>The rules for a filesystem whose disk fails, goes offline, returns or becomes read-only.</summary>
internal static class MountRules
{
    private static readonly FsHealth Healthy = new(BootStatus.Booted, Errno.None, "");
    private static readonly FsHealth ReadOnly = new(BootStatus.Booted, Errno.ReadOnly, "the disk is mounted read-only");
    private static readonly FsHealth Unencrypted = new(
        BootStatus.Booted,
        Errno.ReadOnly,
        "the disk is not encrypted, but the instance requires encryption"
    )
    {
        LacksEncryption = true,
    };

    /// <summary>
    /// Handles a disk error. A failed disk accepts no new transfers until it is attached again, and a read-only disk
    /// still serves reads. EAGAIN means that the process is short of resources.
    /// </summary>
    public static FilesystemStep OnDiskError(
        FilesystemState s,
        Refusal refusal,
        params ImmutableArray<FilesystemEffect> effects
    )
    {
        var next = refusal.Why switch
        {
            Errno.TryAgain => s,
            Errno.ReadOnly when s.Booted => s.Health.LacksEncryption ? s : s with { Health = ReadOnly },
            _ => Failed(s, BootStatus.OperationError, refusal),
        };
        return FilesystemStep.To(next with { NeedsSweep = true }, [.. effects, new FilesystemEffect.Report()]);
    }

    /// <summary>Handles an attach. A disk that was offline may be outdated or empty, so it is rechecked.</summary>
    public static FilesystemStep OnAttached(FilesystemState s, Attached x, FilesystemFacts facts)
    {
        if (x.Refusal is { } refusal)
        {
            var status = s.Health.Boot == BootStatus.OperationError ? s.Health.Boot : BootStatus.BootFailure;
            return FilesystemStep.To(Failed(s, status, refusal), new FilesystemEffect.Report());
        }
        if (s.Booted)
            return FilesystemStep.To(s);

        var booted = s with { Health = HealthOf(x.Space, facts), Space = x.Space, WasOffline = false };
        if (
            x.Replicas is { } replicas
            && s is { Swept: false, WasOffline: false, RecheckCount: 0, Memory.Uuid.Length: > 0 }
        )
            booted = booted with { Replicas = replicas, Swept = true, HasSwept = true };
        var step = s.WasOffline ? StartRecheck(booted) : FilesystemStep.To(booted);
        var (next, deletions) = DropRules.Resume(step.State, facts);
        ImmutableArray<FilesystemEffect> effects = [new FilesystemEffect.Report(), .. step.Effects, .. deletions];
        return s.Memory.Uuid.Length == 0
            ? FilesystemStep.Store(next, new Labelled(facts.Identity.Id, facts.Identity.Uuid), effects)
            : FilesystemStep.To(next, effects);
    }

    /// <summary>Checks the mount and its label again. Running transfers continue.</summary>
    public static FilesystemStep OnBootOrdered(FilesystemState s, OrderBoot x)
    {
        var booting = s with
        {
            Health = new FsHealth(BootStatus.Booting, Errno.None, "booting"),
            WasOffline = s.WasOffline || x.Relabels,
        };
        var step = x.Sweeps ? StartRecheck(booting) : FilesystemStep.To(booting);
        var attach = new FilesystemEffect.Attach(s.Memory.Uuid.Length > 0 && !x.Relabels);
        return FilesystemStep.To(step.State, [new FilesystemEffect.Report(), attach, .. step.Effects]);
    }

    /// <summary>
    /// Handles a measurement. The disk's own count corrects the running replica count, which misses lost replicas. A
    /// running sweep adds to that count, so the correction waits until it ends.
    /// </summary>
    public static FilesystemStep OnMeasured(FilesystemState s, Measured x, FilesystemFacts facts)
    {
        if (x.Refusal is { } refusal)
            return OnDiskError(s, refusal);
        var next = s with
        {
            Space = x.Space,
            System = x.System,
            Health = s.Booted ? HealthOf(x.Space, facts) : s.Health,
            Replicas = s.HasSwept ? x.Replicas ?? s.Replicas : s.Replicas,
        };
        return FilesystemStep.To(next, new FilesystemEffect.Report());
    }

    /// <summary>Checks whether the filesystem was unregistered, or its id belongs to another disk.</summary>
    public static bool IsRemoved(FilesystemState s, FilesystemFacts facts) =>
        s.Configured.IsUnregistered
        || (s.Configured[FsConfiguration.UuidKey] is { Length: > 0 } uuid && uuid != facts.Identity.Uuid);

    /// <summary>Checks for a clean shutdown: an accurate replica count, and no running write or deletion.</summary>
    public static bool IsCleanShutdown(FilesystemState s) =>
        s
            is {
                IsLeaving: true,
                HasSwept: true,
                NeedsSweep: false,
                RecheckCount: 0,
                Unsummed: 0,
                FailedFolds.IsEmpty: true
            }
        && s.Health == Healthy
        && !s.Transfers.Values.Any(transfer => transfer.Writes)
        && s.Deleting.IsSubsetOf(s.Notices.Values.SelectMany(notice => notice.Message.Files));

    /// <summary>Returns the boot status, followed by the error if there is one.</summary>
    public static string Describe(FsHealth health)
    {
        var status = FsConfiguration.WordOf(health.Boot);
        return health.Error == Errno.None ? status : $"{status}: {health.Text}";
    }

    /// <summary>A disk that lacks the required encryption is read-only, so that it can still be drained.</summary>
    private static FsHealth HealthOf(DiskSpace space, FilesystemFacts facts)
    {
        if (facts.RequiresEncryption && !space.Encryption.MayBeEncrypted())
            return Unencrypted;
        return space.IsReadOnly ? ReadOnly : Healthy;
    }

    private static FilesystemState Failed(FilesystemState s, BootStatus status, Refusal refusal) =>
        s with
        {
            Health = new FsHealth(status, refusal.Why, refusal.Text),
            WasOffline = s.WasOffline || refusal.Why is Errno.NoDevice or Errno.NoEntry,
        };

    /// <summary>Requests a comparison with the namespace, and starts a sweep if the last one has ended.</summary>
    private static FilesystemStep StartRecheck(FilesystemState s)
    {
        var doubted = s with { RecheckCount = s.RecheckCount + 1 };
        return s.HasSwept
            ? FilesystemStep.To(doubted with { HasSwept = false, Counted = s.Replicas }, new FilesystemEffect.Sweep())
            : FilesystemStep.To(doubted);
    }
}
