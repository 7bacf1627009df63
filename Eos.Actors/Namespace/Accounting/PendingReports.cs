using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Holds an active directory's in-memory reporting state: the child reports to store, and its own report in flight.
/// Losing this state in a crash is harmless.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PendingReports
{
    public static readonly PendingReports None = new();

    /// <summary>The newest report of each child that is not stored yet.</summary>
    public ImmutableDictionary<DirectoryId, ChildReport> Inbox { get; init; } =
        ImmutableDictionary<DirectoryId, ChildReport>.Empty;

    /// <summary>The latest version that a parent has acknowledged, and that parent.</summary>
    public (DirectoryId Parent, ulong Version)? Kept { get; init; }

    /// <summary>The unacknowledged report: its version, its send time and the number of attempts.</summary>
    public (ulong Version, Instant At, int Tries)? Sent { get; init; }

    /// <summary>When the directory last stored or sent a report.</summary>
    public Instant LastActivity { get; init; } = Instant.Epoch;

    /// <summary>Whether this activation has started a directory whose parent awaits its first report.</summary>
    internal bool IsAwaited { get; init; }

    public PendingReports WithoutInbox() => this with { Inbox = Inbox.Clear() };

    public PendingReports WithoutReportsOf(ImmutableArray<ChildReport> reports) =>
        this with
        {
            Inbox = Inbox.RemoveRange(reports.Select(report => report.Child)),
        };

    public PendingReports WithSent(ulong version, Instant now) =>
        this with
        {
            Sent = (version, now, (Sent?.Tries ?? 0) + 1),
        };
}
