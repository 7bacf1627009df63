using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>share top --poll</c>, whose items and tags may be as old as the <see cref="PollCache"/>. They give the
/// ETag of the top folder, and must never be used for a listing.
/// </summary>
internal sealed class TopFolderPoll(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    /// <summary>How long a silent node may delay the poll that reads ahead.</summary>
    private static readonly TimeSpan ReadAheadTimeout = TimeSpan.FromSeconds(1);

    protected override async Task<IFinal> RunAsync()
    {
        // Other requests must not get stale replies through the gateway's caches.
        var isolated = Facts with
        {
            Cache = new(Facts.Cache.TimeToLive, TimeSpan.Zero, Facts.Cache.Figures.Size),
            ShareLocations = new(),
        };
        var context = new PollContext(Context, Facts.Polls, Facts.Clock);
        var response = await new TopFolderOperation(admin, isolated).RunAsync(context);
        if (context.HasMissed)
            await ReadAheadAsync();

        // An error may come from replies of different ages that do not fit together.
        return response as Report ?? await new TopFolderOperation(admin, Facts).RunAsync(Context);
    }

    /// <summary>Caches the directories that the next polls will read.</summary>
    private async Task ReadAheadAsync()
    {
        var cache = Facts.Polls;
        foreach (var some in cache.Forecast.TakeDue(Facts.Now, cache.Has).Chunk(Facts.Settings.WalkWidth))
        {
            var (lookups, now) = (Array.ConvertAll(some, directory => Lookup(directory, "")), Facts.Now);
            var replies = await Task.WhenAll(lookups.Select(one => Context.AskDirectoryAsync(one, ReadAheadTimeout)));
            foreach (var (lookup, reply) in lookups.Zip(replies))
                if (reply is DirectoryProtocol.Found found)
                    cache.Add(lookup, found, now);
            if (replies.Contains(null))
                return;
        }
    }
}
