using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Defines the messages of quota nodes. A directory becomes a quota node with its first limit, and then accounts for
/// its subtree, excluding nested quota nodes. Before it opens a file for writing, the gateway sends
/// <see cref="AskQuota"/> to the nearest quota node above the file.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class QuotaProtocol
{
    // Commands.

    /// <summary>
    /// Sets the limits of a user or group. Null leaves a limit unchanged, and 0 removes it. The first limit makes the
    /// directory a quota node.
    /// </summary>
    /// <param name="OnlyThere">Whether to fail with EINVAL if none of the limits exists, as for removal.</param>
    [Message("dir.set-quota")]
    public sealed partial record SetQuota(
        DirectoryId Directory,
        Call Call,
        [Field(3)] QuotaSubject Subject,
        [Field(4)] ulong? Volume,
        [Field(5)] ulong? Inodes,
        [Field(6)] bool OnlyThere
    ) : IWholeCommand
    {
        /// <summary>Whether to also set <see cref="QuotaRules.EnforceKey"/>.</summary>
        [Field(7)]
        internal bool Enforces { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => QuotaRules.SetQuota(directory, this, facts);
    }

    /// <summary>
    /// Turns a quota node back into a plain directory. Its limits are removed, and its usage counts toward the next
    /// quota node above. Administrators only.
    /// </summary>
    [Message("dir.end-quota-node")]
    public sealed partial record EndQuotaNode(DirectoryId Directory, Call Call) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            QuotaRules.EndQuotaNode(directory, this, facts);
    }

    /// <summary>Overrides a subject's usage until the next recount. Null leaves a value unchanged. Root only.</summary>
    [Message("dir.correct-quota")]
    public sealed partial record CorrectQuota(
        DirectoryId Directory,
        Call Call,
        [Field(3)] QuotaSubject Subject,
        [Field(4)] ulong? Logical,
        [Field(5)] ulong? Physical,
        [Field(6)] ulong? Inodes
    ) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            QuotaRules.CorrectQuota(directory, this, facts);
    }

    /// <summary>Discards all usage corrections. Root only.</summary>
    [Message("dir.recount-quota")]
    public sealed partial record RecountQuota(DirectoryId Directory, Call Call) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            QuotaRules.RecountQuota(directory, this, facts);
    }

    /// <summary>Recounts the directory's own entries and reports to the parent again. Root only.</summary>
    [Message("dir.recount-totals")]
    public sealed partial record RecountTotals(DirectoryId Directory, Call Call) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            QuotaRules.RecountTotals(directory, this, facts);
    }

    // Queries.

    /// <summary>
    /// Checks whether an owner may add these physical bytes and files under this quota node. The reply is
    /// <see cref="QuotaSaid"/>.
    /// </summary>
    /// <param name="Share">The counted usage that this write replaces (<see cref="AskShare"/>).</param>
    public sealed record AskQuota(DirectoryId Directory, OpId Op, Owner Owner, ulong Volume, ulong Inodes, Usage Share)
        : IQuery
    {
        /// <summary>Whether owners without a limit may write, as when quota is off for the space.</summary>
        internal bool AllowsUnlimited { get; init; }

        /// <summary>Usage outside the node's tree that also counts against its limits.</summary>
        internal ImmutableArray<OwnerUsage> Outside { get; init; } = [];

        /// <summary>Whether the bytes leave the recycle bin, whose excess then does not count.</summary>
        internal bool IsRestore { get; init; }

        /// <summary>The request to reserve the bytes for (<see cref="QuotaReservations"/>), or null for none.</summary>
        internal OpId? Upload { get; init; }

        /// <summary>The depth of the upload's directory, which bounds the lag of its totals.</summary>
        internal uint Depth { get; init; }

        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) => QuotaRules.AskQuota(directory, this);
    }

    /// <summary>
    /// Requests the usage already counted for a file to be written: what an earlier attempt of <paramref name="By"/>
    /// stored, and any upload that the new one replaces. The reply is <see cref="ShareSaid"/>.
    /// </summary>
    /// <param name="Replaces">Whether the write replaces the existing file of that name.</param>
    [Message("dir.ask-share")]
    public sealed partial record AskShare(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] string Name,
        [Field(4)] Owner Owner,
        [Field(5)] OpId By,
        [Field(6)] bool Replaces
    ) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) => QuotaRules.AskShare(directory, this);
    }

    /// <summary>Reads the limits and usage of a quota node. The reply is <see cref="QuotaRead"/>.</summary>
    [Message("dir.read-quota")]
    public sealed partial record ReadQuota(DirectoryId Directory, OpId Op) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) =>
            new QuotaRead(Directory, Op, directory.Self!, directory.Quota, directory.Tree.Usage);
    }

    // Replies.

    /// <param name="Refusal">The reason for denying the write, or empty if it is allowed.</param>
    /// <param name="Left">The physical bytes still available, or null if there is no volume limit.</param>
    [Message("dir.quota-said")]
    public sealed partial record QuotaSaid(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] string Refusal,
        [Field(4)] ulong? Left
    ) : IReply
    {
        /// <summary>Whether every limit is so far away that small files need no query for a while.</summary>
        [Field(5)]
        internal bool IsAmple { get; init; }

        /// <summary>Whether earlier uploads have reserved the bytes, so that the query must be repeated.</summary>
        [Field(6)]
        internal bool MustWait { get; init; }
    }

    [Message("dir.share-said")]
    public sealed partial record ShareSaid(
        DirectoryId Directory,
        OpId Op,
        [Field(3, As = nameof(ShareSaid.ShareField))] Usage Share
    ) : IReply
    {
        private static void ShareField(FieldWriter w, int field, Usage value) =>
            w.Value(field, OwnerUsage.Codec, new OwnerUsage(default, value));

        private static Usage ShareField(FieldReader r, int field) => r.Part(field, OwnerUsage.Codec).Usage;
    }

    /// <param name="Usage">The subtree's usage by owner, excluding nested quota nodes.</param>
    [Message("dir.quota-read")]
    public sealed partial record QuotaRead(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] DirectoryRecord Self,
        [Field(4, As = nameof(QuotaStore.NodeCodec))] QuotaNode Book,
        [Field(5)] ImmutableArray<OwnerUsage> Usage
    ) : IReply;

    // Events.

    /// <summary>Records a subject's new limits. If both are 0, the limits are removed.</summary>
    [Message("dir.e.quota-limited")]
    public sealed partial record QuotaLimited(Stamp Stamp, [Field(2)] QuotaSubject Subject, [Field(3)] QuotaLimit Limit)
        : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithQuota(isNode: true, directory.Quota.WithLimit(Subject, Limit));

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Self;
    }

    [Message("dir.e.quota-ended")]
    public sealed partial record QuotaEnded(Stamp Stamp) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithQuota(isNode: false, QuotaNode.Empty);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Self;
    }

    [Message("dir.e.quota-corrected")]
    public sealed partial record QuotaCorrected(
        Stamp Stamp,
        [Field(2)] QuotaSubject Subject,
        [Field(3)] QuotaCorrection Correction
    ) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Quota = directory.Quota.WithCorrection(Subject, Correction),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    [Message("dir.e.quota-recounted")]
    public sealed partial record QuotaRecounted(Stamp Stamp) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Quota = directory.Quota.WithoutCorrections(),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>Records the recounted usage of the directory's own files and opens.</summary>
    [Message("dir.e.totals-recounted")]
    public sealed partial record TotalsRecounted(
        Stamp Stamp,
        [Field(2)] DirectoryCounts Counts,
        [Field(3)] ImmutableArray<OwnerUsage> Own
    ) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Counts = Counts,
                Totals = directory.Totals with { Own = Own },
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }
}
