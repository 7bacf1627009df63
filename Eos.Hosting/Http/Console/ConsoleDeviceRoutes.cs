using Eos.Host.Callers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>The console's routes with which a user grants a sync client its password.</summary>
internal static class ConsoleDeviceRoutes
{
    public static ConsoleRoute[] All =>
        [
            new(ConsoleRoutes.Post, "session/device", "Describe the sync client that asks for access", "")
            {
                ExtraParameters = "{request}",
                Handler = DescribeAsync,
            },
            new(ConsoleRoutes.Post, "session/grant", "Give a sync client a WebDAV password", "")
            {
                ExtraParameters = "{request}",
                Handler = GrantAsync,
            },
        ];

    private static Task DescribeAsync(ConsoleCall call)
    {
        var login = call.Dependencies.SyncLogins.OpenRequest(call["request"]);
        var isHere = login.Address == CallerCredentials.HostOf(call.Http.Connection.RemoteIpAddress!);
        return call.SendRecordsAsync([
            new
            {
                login.Device,
                login.Address,
                login.Asked,
                Here = isHere,
            },
        ]);
    }

    private static async Task GrantAsync(ConsoleCall call)
    {
        var login = call.Dependencies.SyncLogins.OpenRequest(call["request"]);
        var options = NoOptions.Add("id", login.Id).Add("digest", login.Digest);
        await call.Client.AdministerAsync("password", "new", [login.Device], options, call.Cancel);
        await call.SendMessageAsync($"success: added password {login.Id}");
    }
}
