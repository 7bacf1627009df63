using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Admin;

/// <summary>A snapshot of the filesystems that the master has recorded but a node's view lacks.</summary>
/// <param name="ViewVersion">The <see cref="ViewState.MembershipToken"/> of that view.</param>
/// <param name="Expires">The snapshot's expiry time, which is later the more rows were read.</param>
internal sealed record StoredFilesystems(
    ImmutableArray<FsId> NotInView,
    (ViewConfiguration, int) ViewVersion,
    Instant Expires
)
{
    /// <summary>The cache time per row read. With 50 000 filesystems, a snapshot can be 50 s old.</summary>
    private static readonly TimeSpan CacheTimePerRow = TimeSpan.FromMilliseconds(1);

    public static async Task<StoredFilesystems> ReadAsync(IOperationContext context, LocationEvaluator places)
    {
        var unheard = ImmutableArray.CreateBuilder<FsId>();
        var rows = 0;
        await foreach (var page in context.ReadRowPagesAsync(ServiceRows.Absences, [], 10_000))
        {
            if (page is null)
                break;
            var stored = page.Rows.Select(row => NamespaceIndex.FsOf(row.Key.Span));
            unheard.AddRange(stored.Where(fs => !places.View.Filesystems.ContainsKey(fs)));
            rows += page.Rows.Length;
        }

        return new StoredFilesystems(
            unheard.ToImmutable(),
            places.View.MembershipToken,
            places.Now + (CacheTimePerRow * rows)
        );
    }

    public bool IsValidFor(LocationEvaluator places) =>
        places.Now < Expires && places.View.MembershipToken == ViewVersion;

    /// <summary>Returns the unavailable filesystems, from both this snapshot and the view.</summary>
    public ImmutableArray<FsId> AbsentIn(LocationEvaluator places) =>
        [.. places.PossiblyUnavailable.Union(NotInView).Where(fs => places.PresenceOf(fs) != Presence.Online).Order()];
}
