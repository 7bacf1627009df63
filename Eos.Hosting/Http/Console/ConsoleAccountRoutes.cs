namespace Eos.Host.Http;

/// <summary>The console's routes for an invitation and for the caller's free space.</summary>
internal static class ConsoleAccountRoutes
{
    public static ConsoleRoute[] All =>
        [
            new(ConsoleRoutes.Post, "session/invitation", "Get the user of an invitation", "")
            {
                ExtraParameters = "{invitation}",
                Handler = DescribeInvitationAsync,
            },
            new(ConsoleRoutes.Get, "quota/left", "Get the space left in your home and teams", "quota left", "{path?}")
            {
                Options = "--teams",
            },
        ];

    private static async Task DescribeInvitationAsync(ConsoleCall call)
    {
        var user = await call.Dependencies.Accounts.FindInvitedAsync(call.Http, call["invitation"]);
        await call.SendRecordsAsync([new { User = user.Name }]);
    }
}
