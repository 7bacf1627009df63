using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Admin;

/// <summary>A snapshot of the filesystems that the master has recorded but a node's view lacks.</summary>
/// <param name="Of">The <see cref="ViewState.Roll"/> of that view.</param>
/// <param name="Until">The snapshot's expiry time, which is later the more rows were read.</param>
internal sealed record StoredFilesystems(ImmutableArray<FsId> Unheard, (ViewConfiguration, int) Of, Instant Until)
{
    /// <summary>The cache time per row read. With 50 000 filesystems, a snapshot can be 50 s old.</summary>
    private static readonly TimeSpan LifeOfRow = TimeSpan.FromMilliseconds(1);

    public static async Task<StoredFilesystems> ReadAsync(IOperationContext context, Places places)
    {
        var unheard = ImmutableArray.CreateBuilder<FsId>();
        var rows = 0;
        for (
            var after = default(ReadOnlyMemory<byte>);
            await context.ReadRowsAsync(ServiceRows.Absences, default, after, 10_000) is { } page;
            after = page.Rows[^1].Key
        )
        {
            var stored = page.Rows.Select(row => NamespaceIndex.FsOf(row.Key.Span));
            unheard.AddRange(stored.Where(fs => !places.View.Filesystems.ContainsKey(fs)));
            rows += page.Rows.Length;
            if (!page.More)
                break;
        }

        return new StoredFilesystems(unheard.ToImmutable(), places.View.Roll, places.Now + (LifeOfRow * rows));
    }

    public bool HoldsFor(Places places) => places.Now < Until && places.View.Roll == Of;

    /// <summary>Returns the unavailable filesystems, from both this snapshot and the view.</summary>
    public ImmutableArray<FsId> AbsentIn(Places places) =>
        [.. places.Doubtful.Union(Unheard).Where(fs => places.PresenceOf(fs) != Presence.Online).Order()];
}
