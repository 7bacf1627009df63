using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Quota nodes. A directory becomes one with its first limit, and accounts from then on what lies below it up to deeper
/// nodes. The gateway asks the deepest node above a file before it lets it be opened for writing (
/// <see cref="AskQuota"/>).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class QuotaProtocol
{
    // commands

    /// <summary>
    /// Sets limits of a user or group; null: as it is. 0 takes one away. The first limit makes the directory a quota
    /// node.
    /// </summary>
    /// <param name="OnlyThere">One of the limits that are named must be there (EINVAL): for taking them away.</param>
    public sealed record SetQuota(
        DirectoryId Directory,
        Call Call,
        QuotaSubject Subject,
        ulong? Volume,
        ulong? Inodes,
        bool OnlyThere
    ) : IWholeCommand
    {
        /// <summary>Also sets <see cref="QuotaRules.EnforceKey"/>.</summary>
        internal bool Enforces { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => QuotaRules.SetQuota(directory, this, facts);
    }

    /// <summary>
    /// The directory is no quota node any more: its limits go, and what it has counts for the next node above.
    /// Administrators only.
    /// </summary>
    public sealed record EndQuotaNode(DirectoryId Directory, Call Call) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            QuotaRules.EndQuotaNode(directory, this, facts);
    }

    /// <summary>Lets somebody's usage be this until it is counted again; null: as it is. Root only.</summary>
    public sealed record CorrectQuota(
        DirectoryId Directory,
        Call Call,
        QuotaSubject Subject,
        ulong? Logical,
        ulong? Physical,
        ulong? Inodes
    ) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            QuotaRules.CorrectQuota(directory, this, facts);
    }

    /// <summary>Forgets all corrections. Root only.</summary>
    public sealed record RecountQuota(DirectoryId Directory, Call Call) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            QuotaRules.RecountQuota(directory, this, facts);
    }

    /// <summary>Counts the directory's own entries again, and tells the parent again. Root only.</summary>
    public sealed record RecountTotals(DirectoryId Directory, Call Call) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            QuotaRules.RecountTotals(directory, this, facts);
    }

    // queries

    /// <summary>
    /// May somebody write so many bytes (on disks) and files more below this node? Answered <see cref="QuotaSaid"/>.
    /// </summary>
    /// <param name="Share">What is counted already and goes when this is written: see <see cref="AskShare"/>.</param>
    public sealed record AskQuota(DirectoryId Directory, OpId Op, Owner Owner, ulong Volume, ulong Inodes, Usage Share)
        : IQuery
    {
        /// <summary>Who has no limit may write: only the node enforces quota, not the space.</summary>
        internal bool AllowsUnlimited { get; init; }

        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) => QuotaRules.AskQuota(directory, this);
    }

    /// <summary>
    /// What is counted already of a file that is to be written: what <paramref name="By"/> stored under this name when
    /// it was asked before, and an upload that the new one takes the place of. Answered <see cref="ShareSaid"/>.
    /// </summary>
    /// <param name="Replaces">What stands there under that name goes.</param>
    public sealed record AskShare(DirectoryId Directory, OpId Op, string Name, Owner Owner, OpId By, bool Replaces)
        : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) => QuotaRules.AskShare(directory, this);
    }

    /// <summary>Answered <see cref="QuotaRead"/>.</summary>
    public sealed record ReadQuota(DirectoryId Directory, OpId Op) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) =>
            new QuotaRead(Directory, Op, directory.Self!, directory.Quota, directory.Tree.Usage);
    }

    // replies

    /// <param name="Refusal">Why not; empty: it may.</param>
    /// <param name="Left">Bytes on disks that the limits leave; null: there is no limit of volume.</param>
    public sealed record QuotaSaid(DirectoryId Directory, OpId Op, string Refusal, ulong? Left) : IReply;

    public sealed record ShareSaid(DirectoryId Directory, OpId Op, Usage Share) : IReply;

    /// <param name="Usage">By owner, what lies below up to deeper nodes.</param>
    public sealed record QuotaRead(
        DirectoryId Directory,
        OpId Op,
        DirectoryRecord Self,
        QuotaNode Book,
        ImmutableArray<OwnerUsage> Usage
    ) : IReply;

    // events

    /// <summary>These are the limits of somebody from now on; both 0: none.</summary>
    public sealed record QuotaLimited(Stamp Stamp, QuotaSubject Subject, QuotaLimit Limit) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithQuota(isNode: true, directory.Quota.WithLimit(Subject, Limit));

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Self;
    }

    public sealed record QuotaEnded(Stamp Stamp) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithQuota(isNode: false, QuotaNode.Empty);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Self;
    }

    public sealed record QuotaCorrected(Stamp Stamp, QuotaSubject Subject, QuotaCorrection Correction) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Quota = directory.Quota.WithCorrection(Subject, Correction),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public sealed record QuotaRecounted(Stamp Stamp) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Quota = directory.Quota.WithoutCorrections(),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>What the directory's own files and opens take, counted again.</summary>
    public sealed record TotalsRecounted(Stamp Stamp, DirectoryCounts Counts, ImmutableArray<OwnerUsage> Own)
        : IDoneEvent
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
