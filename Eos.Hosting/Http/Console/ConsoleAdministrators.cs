using Eos.Admin;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// Gives sudoers the rights of root in the console. A request runs as its caller first, so that the caller's own files,
/// keys and bin stay the caller's. If it is denied, it runs again in the role of root, which the gateway checks.
/// </summary>
internal static class ConsoleAdministrators
{
    /// <summary>The routes that hide the entries of other users instead of denying access to them.</summary>
    private static readonly string[] FilteredRoutes =
    [
        "s3",
        "s3/show",
        "s3/policy",
        "s3/rotate",
        "s3/remove",
        "buckets",
        "bin/restore",
        "files/search",
        ConsoleRoutes.Archive,
    ];

    /// <param name="asRoot">Creates a client for the same caller in the role of root.</param>
    public static async Task RunAsync(ConsoleCall call, Func<EosClient> asRoot)
    {
        var route = call.Route;
        if (route.Name.StartsWith("session", StringComparison.Ordinal))
        {
            await RunRouteAsync(call);
            return;
        }

        var needsRoot = route.Right == AdminRight.Root || FilteredRoutes.Contains(route.Name) || call["user"] != "";
        if (needsRoot)
        {
            await RunRouteAsync(await IsSudoerAsync(call) ? call with { Client = asRoot() } : call);
            return;
        }

        try
        {
            await RunRouteAsync(call);
        }
        catch (EosException denied) when (MayRepeat(call, denied))
        {
            if (!await IsSudoerAsync(call))
                throw;
            await RunRouteAsync(call with { Client = asRoot() });
        }
    }

    private static Task RunRouteAsync(ConsoleCall call) =>
        call.Route.Handler is { } handler ? handler(call) : call.RunAsync();

    /// <summary>An upload needs a length, so that it fails if the first attempt has read a part of the body.</summary>
    private static bool MayRepeat(ConsoleCall call, EosException error) =>
        error is { Why: Errno.AccessDenied or Errno.NotPermitted, RejectsCredentials: false }
        && error.Reason != ErrorReason.NewReaders
        && !call.Http.Response.HasStarted
        && (call.Route.Method != ConsoleRoutes.Put || call.Http.Request.ContentLength is not null);

    private static async Task<bool> IsSudoerAsync(ConsoleCall call)
    {
        var status = await call.Client.AdministerAsync("console", "status", [], cancel: call.Cancel);
        return status.Records[0]["right"] == "root" && status.Records[0]["uid"] != "0";
    }
}
