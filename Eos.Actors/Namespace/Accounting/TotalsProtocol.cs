using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Defines how totals propagate up the tree. A directory sends its parent absolute, versioned totals
/// (<see cref="ReportTotals"/>) at most once per interval, and retries until it receives <see cref="TotalsKept"/>. The
/// parent stores its children's reports in one event per interval, acknowledges them, and then reports to its own
/// parent. Messages may be lost, duplicated or delayed: old versions are acknowledged and discarded, and reports from
/// non-children are ignored. A directory that may have a report pending has a row in <see cref="NamespaceIndex.Due"/>,
/// and is woken by <see cref="ReportDue"/> if it is passivated.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class TotalsProtocol
{
    /// <summary>Reports a child's totals to its parent, <c>Directory</c>.</summary>
    [Message("dir.report-totals")]
    public sealed partial record ReportTotals(DirectoryId Directory, [Field(2)] ChildReport Report) : IForDirectory;

    /// <summary>Acknowledges to a child that the parent has stored this version.</summary>
    [Message("dir.totals-kept")]
    public sealed partial record TotalsKept(
        DirectoryId Directory,
        [Field(2)] DirectoryId Parent,
        [Field(3)] ulong Version
    ) : IForDirectory;

    /// <summary>Wakes a directory so that it sends its pending report, and reminds its awaited children.</summary>
    [Message("dir.report-due")]
    public sealed partial record ReportDue(DirectoryId Directory) : IForDirectory
    {
        /// <summary>The directory's seed if its parent awaits its first report, or else null.</summary>
        [Field(2)]
        internal Api.DirectoryRecord? Seed { get; init; }
    }

    /// <summary>An event that no request caused, and that has no reply.</summary>
    public interface IUnasked : IRepeatableEvent;

    /// <summary>Records the reports of children.</summary>
    [Message("dir.e.totals-heard")]
    public sealed partial record TotalsHeard(Stamp Stamp, [Field(2)] ImmutableArray<ChildReport> Reports) : IUnasked
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Totals = directory.Totals.Heard(Reports),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>Records that the parent is no longer up to date, so a report is due. It needs a version.</summary>
    [Message("dir.e.totals-due")]
    public sealed partial record TotalsDue(Stamp Stamp) : IUnasked
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Totals = directory.Totals with { IsDue = true, Version = Math.Max(directory.Totals.Version, 1) },
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Self;
    }

    /// <summary>Records that a directory from an earlier format counts its changes from now on.</summary>
    [Message("dir.e.counting-started")]
    internal sealed partial record CountingStarted(Stamp Stamp) : IUnasked
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => ChangeCountRules.Increment(directory);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>Records that the parent is up to date.</summary>
    [Message("dir.e.totals-settled")]
    public sealed partial record TotalsSettled(Stamp Stamp) : IUnasked
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Totals = directory.Totals with { IsDue = false },
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Self;
    }
}
