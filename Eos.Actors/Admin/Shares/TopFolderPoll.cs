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

        // An error may come from replies of different ages that do not fit together.
        return response as Report ?? await new TopFolderOperation(admin, Facts).RunAsync(Context);
    }
}
