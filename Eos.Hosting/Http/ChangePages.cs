using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Serves <c>GET DIRECTORY?eos.changes=CURSOR</c>, which returns a tree's next changes as JSON.</summary>
internal static class ChangePages
{
    private const string Key = "eos.changes";

    public static bool IsChangesRequest(HttpRequest request) => request.Query.ContainsKey(Key);

    public static async Task HandleAsync(NamespaceCall call)
    {
        ChangePage page;
        try
        {
            page = await call.Client.ReadChangesAsync(call.Name, call.Request.Query[Key].ToString(), call.Cancel);
        }
        catch (EosException stale) when (stale.Why == Errno.Stale)
        {
            throw new HttpStatusException(StatusCodes.Status410Gone, stale.Why, stale.Message);
        }

        var changes = page.Changes.Select(change => new
        {
            change.Cursor,
            Kind = $"{change.Kind}".ToLowerInvariant(),
            change.Path,
            change.From,
            Type = change.IsDirectory ? "directory" : "file",
            change.Id,
            change.Generation,
            change.Size,
            change.Time,
        });
        call.Response.Headers.CacheControl = "no-store";
        await call.Response.WriteAsJsonAsync(
            new
            {
                page.Cursor,
                More = page.HasMore,
                Changes = changes,
            },
            call.Cancel
        );
    }
}
