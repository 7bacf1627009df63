using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>The context in which the filesystem rules run.</summary>
/// <param name="Status">The status to use if none is configured.</param>
/// <param name="Session">Identifies this run of the actor in operation ids.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FilesystemFacts(
    Instant Now,
    Guid Session,
    FstProtocol.FsIdentity Identity,
    FstProtocol.ConfigStatus Status,
    FilesystemSettings Settings
)
{
    internal DeletionPause DeletionPause { get; init; } = DeletionPause.None;

    internal bool RequiresEncryption { get; init; }

    /// <summary>Knows the declared paths. Only disk jobs use it, because it reads the disk.</summary>
    internal EncryptionProbe Encryption { get; init; } = EncryptionProbe.WithoutDeclarations;

    /// <summary>Returns the configured status, or else the status that the filesystem was started with.</summary>
    public FstProtocol.ConfigStatus StatusOf(FilesystemState s) => s.Configured.Status ?? Status;

    /// <summary>Returns the configured headroom in bytes, or else the node's default.</summary>
    public ulong HeadroomOf(FilesystemState s) => s.Configured.Headroom ?? Settings.Headroom;
}

/// <summary>Represents an action that the filesystem actor performs after a step's events are stored.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record FilesystemEffect
{
    /// <summary>Replies to the sender of the current message.</summary>
    public sealed record Reply(object Message) : FilesystemEffect;

    /// <summary>Replies to the endpoint that is waiting for the transfer to end, if any.</summary>
    public sealed record Answer(TransferId Transfer, object Message) : FilesystemEffect;

    /// <summary>Sends a message to a directory. The response becomes a new input.</summary>
    public sealed record ToDirectory(IForDirectory Message) : FilesystemEffect;

    /// <summary>Looks up a file's directory, yielding <see cref="Located"/>. Without an index, none is found.</summary>
    public sealed record Locate(OpId Asked, FileId File) : FilesystemEffect;

    public sealed record Attach(bool Labelled) : FilesystemEffect;

    public sealed record Measure : FilesystemEffect;

    public sealed record Keep(TransferId Transfer, FileId File, OpenId Open) : FilesystemEffect;

    public sealed record Discard(FileId File, OpenId Open) : FilesystemEffect
    {
        /// <summary>Whether the sweep found the data.</summary>
        internal bool IsLeftover { get; init; }
    }

    public sealed record Delete(DirectoryId Directory, ImmutableArray<FileId> Files) : FilesystemEffect;

    /// <summary>Forwards a message to the actor that verifies and repairs replicas.</summary>
    public sealed record ToRestorer(object Message) : FilesystemEffect;

    /// <summary>Sends the filesystem's report to the views.</summary>
    public sealed record Report : FilesystemEffect;

    /// <summary>Starts a sweep for files that earlier runs left.</summary>
    public sealed record Sweep : FilesystemEffect;

    /// <summary>Responds to an <see cref="OrderKind.List"/> command.</summary>
    internal sealed record List(ReplicaOrder Order, ulong Replicas) : FilesystemEffect;

    /// <summary>Starts adding block checksums to replicas that have none.</summary>
    public sealed record SumBlocks : FilesystemEffect;
}

/// <summary>
/// Holds the result of a filesystem rule: the next state, the events to store and the effects to run afterwards.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FilesystemStep(
    FilesystemState State,
    ImmutableArray<IEvent> Events,
    ImmutableArray<FilesystemEffect> Effects
)
{
    public static FilesystemStep To(FilesystemState state, params ImmutableArray<FilesystemEffect> effects) =>
        new(state, [], effects);

    /// <summary>Returns a step that applies the event to the state and persists it.</summary>
    public static FilesystemStep Store(
        FilesystemState state,
        IEvent e,
        params ImmutableArray<FilesystemEffect> effects
    ) => new(state.Apply(e), [e], effects);
}

/// <summary>The pure rules by which a filesystem actor handles its messages.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FilesystemRules
{
    /// <summary>The health that a filesystem reports while its node is stopping.</summary>
    private static readonly FstProtocol.FsHealth Leaving = new(
        FstProtocol.BootStatus.Down,
        Errno.None,
        "its node is being stopped"
    );

    public static FilesystemStep Next(FilesystemState s, object input, FilesystemFacts facts) =>
        DiscardRules.TrackDiscards(Decide(s, input, facts));

    private static FilesystemStep Decide(FilesystemState s, object input, FilesystemFacts facts) =>
        input switch
        {
            Begin x => TransferRules.Begin(s, x.Capability, facts),
            Finish x => TransferRules.Finish(s, x, facts),
            End x => TransferRules.End(s, x.Transfer, facts),
            Hold x => HoldRules.Hold(s, x, facts),
            Settle x => HoldRules.Settle(s, x),
            InlineProtocol.StoreReplica x => InlineReplicaRules.Store(s, x, facts),
            InlineWrite.Written x => InlineReplicaRules.OnWritten(s, x, facts),
            InlineProtocol.SettleReplicas x => InlineReplicaRules.Settle(s, x.Attempts, x.Settlement),
            FoundBad x => DamageRules.OnFoundBad(s, x, facts.Now),
            UpdateFailed x => FailedUpdateRules.OnFailed(s, x.File, facts.Now),
            MadeGood x => DamageRules.OnRepaired(s, x.File),
            LocalRepairFailed x => DamageRules.OnRepairFailed(s, x, facts.Now),
            Examined x => DamageRules.OnExamined(s, x.File),
            ReplicaOrder x => DamageRules.OnOrder(s, x),
            FstProtocol.RestoreReplica or FstProtocol.VerifyReplica or FstProtocol.ConvertFile => FilesystemStep.To(
                s,
                new FilesystemEffect.ToRestorer(input)
            ),
            FstProtocol.Owned x when x.Asked == s.Returns.Question?.Asked => ReturnRules.OnOwned(s, x, facts),
            FstProtocol.Owned x => HoldRules.OnOwned(s, x, facts),
            Located x => HoldRules.OnLocated(s, x, facts),
            FstProtocol.Committed x => TransferRules.OnCommitted(s, x),
            FstProtocol.CommitRefused x => TransferRules.OnRefused(s, x, facts),
            FstProtocol.CommitUnknown x => TransferRules.OnUnknown(s, x, facts),
            Kept x => FoldRules.OnKept(s, x, facts),
            Discarded x => DiscardRules.OnDiscarded(s, x),
            Leftovers x => DiscardRules.OnLeftovers(s, x),
            FstProtocol.DropReplicas x => DropRules.Order(s, x, facts),
            FstProtocol.OrderSweep x => OnSweepOrdered(s, x),
            FstProtocol.OrderBoot x => MountRules.OnBootOrdered(s, x),
            Configure x => OnConfigured(s, x),
            Leave => FilesystemStep.To(s with { IsLeaving = true }, new FilesystemEffect.Report()),
            Deleted x => DropRules.OnDeleted(s, x, facts),
            FstProtocol.Noted x => DropRules.OnNoted(s, x),
            AskIdle x => OnAskIdle(s, x),
            Unwanted x => DropRules.OnUnwanted(s, x, facts),
            Swept x => OnSwept(s, x),
            BlocksSummed x => FilesystemStep.To(s with { Unsummed = s.Unsummed - Math.Min(s.Unsummed, x.Replicas) }),
            Attached x => MountRules.OnAttached(s, x, facts),
            Measured x => MountRules.OnMeasured(s, x, facts),
            ReportTick => FilesystemStep.To(
                s,
                s.Booted ? new FilesystemEffect.Measure() : new FilesystemEffect.Attach(s.Memory.Uuid.Length > 0)
            ),
            GetScanConditions => FilesystemStep.To(s, new FilesystemEffect.Reply(ScanConditions.Of(s))),
            FilesystemProtocol.ScanProgress x => FilesystemStep.To(s with { Scan = x }, new FilesystemEffect.Report()),
            ScanFound x => DamageRules.OnScanFound(s, x),
            AskIsRemoved => FilesystemStep.To(s, new FilesystemEffect.Reply(MountRules.IsRemoved(s, facts))),
            RetryTick => Retry(s, facts),
            _ => throw new InvalidOperationException($"unhandled message {input.GetType().Name}"),
        };

    /// <summary>Builds the report of the filesystem's whole state.</summary>
    public static FstProtocol.FsReport Report(
        FilesystemState s,
        FilesystemFacts facts,
        FstProtocol.FsLoad load,
        ulong incarnation,
        ulong sequence
    ) =>
        new(
            facts.Identity,
            facts.StatusOf(s),
            (s.IsLeaving ? Leaving : s.Health) with
            {
                Swept = s.Swept,
                Encryption = s.Booted ? s.Space.Encryption : default,
                IsSweeping = !s.HasSwept,
                IsComparing = s.Scan.IsComparing || s.Scan.RecheckCount != s.RecheckCount,
            },
            new FstProtocol.FsUsage(
                s.Space.Capacity,
                s.Space.Free,
                facts.HeadroomOf(s),
                s.Space.Inodes,
                s.Space.InodesFree,
                s.Replicas
            )
            {
                Faults = s.Faults,
                Unsummed = s.Unsummed,
                Dead = s.Space.Dead,
                Volume = s.Space.Volume,
                Device = s.Space.Device,
            },
            load with
            {
                OpenForRead = (uint)
                    s.Transfers.Values.Count(transfer => transfer.Capability.Operation == CapabilityOperation.Read),
                OpenForWrite = (uint)s.Transfers.Values.Count(transfer => transfer.Writes),
                OldestTransfer = s.Transfers.Values.Min(transfer => (Instant?)transfer.Begun),
            },
            incarnation,
            sequence,
            facts.Now
        )
        {
            System = s.System,
            Missing = DamageRules.Reported(s, ReplicaFault.Missing),
            Broken = DamageRules.Reported(s, ReplicaFault.Broken),
            FailedUpdates = FailedUpdateRules.Reported(s, facts.Now),
        };

    /// <summary>
    /// Starts the sweep, once per run of the actor. Any master may request it, because a store that was rolled back or
    /// restored twice repeats its tokens, and only directories decide what a sweep deletes.
    /// </summary>
    private static FilesystemStep OnSweepOrdered(FilesystemState s, FstProtocol.OrderSweep x)
    {
        if (!s.Booted || s.Swept)
            return FilesystemStep.To(s);
        var next = s with { Swept = true };
        return x.Token > s.Memory.Token
            ? FilesystemStep.Store(
                next,
                new MasterObeyed(x.Token),
                new FilesystemEffect.Sweep(),
                new FilesystemEffect.Report()
            )
            : FilesystemStep.To(next, new FilesystemEffect.Sweep(), new FilesystemEffect.Report());
    }

    /// <summary>Sets the replica count to what the sweep found, plus the changes since it started.</summary>
    private static FilesystemStep OnSwept(FilesystemState s, Swept x)
    {
        var found = x.Counts;
        var replicas = (long)(s.Replicas + found.Replicas + found.Finished) - (long)s.Counted;
        return FilesystemStep.To(
            s with
            {
                Replicas = (ulong)Math.Max(0, replicas),
                Counted = 0,
                HasSwept = true,
                Unsummed = found.Unsummed,
                NeedsSweep = s.NeedsSweep || x.HasMore || found.Strange > 0,
            },
            found.Unsummed > 0
                ? [new FilesystemEffect.Report(), new FilesystemEffect.SumBlocks()]
                : [new FilesystemEffect.Report()]
        );
    }

    private static FilesystemStep OnConfigured(FilesystemState s, Configure x)
    {
        if (s.Configured.Values.SequenceEqual(x.Configuration.Values))
            return FilesystemStep.To(s);
        return FilesystemStep.To(s with { Configured = x.Configuration }, new FilesystemEffect.Report());
    }

    private static FilesystemStep OnAskIdle(FilesystemState s, AskIdle x) =>
        FilesystemStep.To(
            s,
            new FilesystemEffect.Reply(new Idle([.. x.Opens.Where(held => !TransferRules.Uses(s, held))]))
        );

    private static FilesystemStep Retry(FilesystemState s, FilesystemFacts facts)
    {
        (s, var commits) = TransferRules.Repeat(DamageRules.ExpireRetryDelays(s, facts.Now), facts);
        (s, var questions) = HoldRules.Repeat(s, facts);
        (s, var notices) = DropRules.Repeat(s, facts);
        (s, var deletions) = s.Booted ? DropRules.Resume(s, facts) : (s, []);
        (s, var folds) = s.Booted ? FoldRules.Repeat(s, facts) : (s, []);
        var doubts = ReturnRules.Repeat(s, facts);
        return FilesystemStep.To(
            doubts.State,
            [.. commits, .. questions, .. notices, .. deletions, .. folds, .. doubts.Effects]
        );
    }
}
